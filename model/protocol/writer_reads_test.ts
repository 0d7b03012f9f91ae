import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { answers, mail } from "../search/testing/machines.ts";
import { acks, commit, configOf } from "../search/testing/small_volumes.ts";
import { writer } from "./writer.ts";

const machine = writer(configOf([commit("1", "T1")]));
const open = { type: "open" };
const allocate = { type: "allocate" };
const durable = acks("1", 1n, 1n, "a1 a2 b1 b2");

describe("a writer fetches a page as of its last change", () => {
  const read = { type: "tellRead", page: "x", pg: "1", segment: "a1" };
  const answer = (at: bigint) => ({ type: "answer", from: "a1", page: "x", at, block: [] });

  it("a writer asks for a page only once the page's last change is durable", () => {
    assertEquals(mail(machine, [open, allocate], read), []);
    const sent = mail(machine, [open, allocate, read, ...durable.slice(0, -1)], durable.at(-1)!);
    assertEquals(sent.includes("serve to a1"), true);
  });

  it("a writer ignores the late answer to a request from before the page's last change", () => {
    const asked = [open, read, allocate, ...durable, read];
    assertEquals(mail(machine, asked, answer(0n)), []);
    assertEquals(mail(machine, asked, answer(1n)), ["fetched to client"]);
  });

  it("a request that was given up brings no page from before a later request", () => {
    const givenUp = { ...read, isRepeated: true };
    assertEquals(mail(machine, [open, givenUp, allocate, ...durable, read], answer(0n)), []);
  });
});

describe("a writer confirms a read only as the current writer, and only what is durable", () => {
  const confirm = (txn: string) => ({ type: "confirm", txn });
  const vouch = (from: string, round = 1) => ({ type: "epochChecked", from, epoch: 1, round });
  const three = ["a1", "a2", "b1"].map((from) => vouch(from));

  it("a read is confirmed once four of six segments have vouched for the writer", () => {
    assertEquals(answers(machine, [open, confirm("R1"), ...three], vouch("a1")), []);
    assertEquals(answers(machine, [open, confirm("R1"), ...three], vouch("b2")), [
      { type: "confirmed", txn: "R1", at: 0n, groupEnds: {} },
    ]);
  });

  it("a read that begins during a check waits for the next check", () => {
    const events = [open, confirm("R1"), confirm("R2"), ...three];
    assertEquals(mail(machine, events, vouch("b2")), [
      "confirmed to client",
      "checkEpoch to a1 a2 b1 b2 c1 c2",
    ]);
    const second = ["a1", "a2", "b1"].map((from) => vouch(from, 2));
    assertEquals(mail(machine, [...events, vouch("b2"), ...second], vouch("c1")), []);
  });

  it("a read waits until the records that it may have seen are durable", () => {
    const checked = [open, allocate, confirm("R1"), ...three];
    assertEquals(mail(machine, checked, vouch("b2")), []);
    const sent = mail(machine, [...checked, vouch("b2"), ...durable.slice(0, -1)], durable.at(-1)!);
    assertEquals(sent.includes("confirmed to client"), true);
  });
});
