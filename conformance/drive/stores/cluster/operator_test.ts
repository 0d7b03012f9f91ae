import { assertEquals } from "@std/assert";
import { type ControlAccess, ControlClient } from "./operator.ts";

Deno.test("a node with a new disk is repaired only once its lost segment has left the group", async () => {
  const lost = { node: "c1", state: "lost" };
  const up = { node: "c1", state: "up" };
  const members = [[lost], [lost, up], [up]];
  const call = (_: unknown, verb: string) =>
    verb === "status" && { volumes: [{ groups: [{ isStable: true, segments: members.shift() }] }] };
  const access = { clock: { now: () => 0, sleep() {} }, network: { call }, control() {} };
  await new ControlClient(access as unknown as ControlAccess).admit("c1");
  assertEquals(members, []);
});
