import { assertThrows } from "@std/assert";
import { it } from "@std/testing/bdd";
import { AdapterError } from "../api/adapter.ts";
import { FirstRequests } from "./first_requests.ts";

/** Lets a request fail with an error for three seconds. */
function fail(requests: FirstRequests, error: string): void {
  for (const now of [0, 3000]) requests.note(() => "the read", { outcome: "unknown", error }, now);
}

it("a first request whose errors keep blaming the request ends the run, and is shown with its error", () => {
  const failing = () => fail(new FirstRequests(20, false), "n1: status 400");
  assertThrows(failing, AdapterError, "the read keeps failing: n1: status 400");
});

it("a store that has no leader yet keeps its time to start", () => {
  for (const error of ["status 503", "no leader in 400 ms", "10.0.0.1:400 refused"]) {
    fail(new FirstRequests(20, false), error);
  }
});

it("a store that declares recoverySeconds keeps that time, whatever its errors say", () => {
  fail(new FirstRequests(20, true), "status 400");
});

it("the errors of a kind of request that has succeeded once never end the run", () => {
  const requests = new FirstRequests(20, false);
  requests.note(() => "the read", { outcome: "ok" });
  fail(requests, "status 400");
});
