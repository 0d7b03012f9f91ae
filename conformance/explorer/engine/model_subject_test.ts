import { assertEquals } from "@std/assert";
import { stories, storyPath } from "../stories.ts";
import { ModelSubject } from "./model_subject.ts";

const storyOf = (id: string) => stories.find((one) => one.id === id)!;

Deno.test("a frame is the same whichever frames were made before it", () => {
  const path = storyPath(storyOf("clone"));
  const subject = new ModelSubject("clone");
  const aside = [...path.slice(0, 2), "v1.is.deleted"];
  for (const one of [path.slice(0, 2), path.slice(0, 3), aside, path, path.slice(0, 4)]) {
    assertEquals(subject.frame(one), new ModelSubject("clone").frame(one));
  }
});

Deno.test("a path that goes on by a fault behind its end is checked like one that never ended", () => {
  const subject = new ModelSubject("outage");
  const path: string[] = [];
  for (let { choices } = subject.frame(path); choices.length > 0 && path.length < 24;) {
    path.push((choices.find(({ isFault }) => !isFault) ?? choices[0]!).move);
    const frame = subject.frame(path);
    assertEquals(frame.lamps, new ModelSubject("outage").frame(path).lamps);
    ({ choices } = frame);
  }
});

Deno.test("a copy has its place before it is a member, and afterwards", () => {
  const subject = new ModelSubject("replacement");
  const copies = (step: number) =>
    subject.frame(storyPath(storyOf("member"), step)).scene!.volumes[0]!.groups[0]!.copies
      .map(({ name, absence }) => absence === undefined ? name : `(${name})`).join(" ");
  assertEquals([0, 1, 4, 9].map(copies), [
    "(a1) (b1) (c1) (c2)",
    "a1 b1 c1 (c2)",
    "a1 b1 c1 c2",
    "a1 b1 (c1) c2",
  ]);
});

Deno.test("a volume has its place before it is created, and after it is deleted", () => {
  const { volumes } = new ModelSubject("clone").frame(storyPath(storyOf("clone"))).scene!;
  assertEquals(volumes.map(({ name, writer }) => [name, writer.absence]), [
    ["v1", "deleted"],
    ["v2", undefined],
    ["v3", "not created yet"],
  ]);
});
