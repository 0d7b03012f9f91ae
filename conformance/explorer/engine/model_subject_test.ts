import { assertEquals } from "@std/assert";
import { ModelSubject } from "./model_subject.ts";

Deno.test("the explorer shows the same state for a sequence of steps, whatever it showed before", () => {
  const path = ["volume.creates", "writer.allocates", "a1.stores.1", "a1.acks.1", "b1.stores.1"];
  const subject = new ModelSubject("small");
  const aside = [...path.slice(0, 2), "a1.crashes"];
  for (const one of [path.slice(0, 2), path.slice(0, 3), aside, path, path.slice(0, 4)]) {
    assertEquals(subject.frame(one), new ModelSubject("small").frame(one));
  }
});

Deno.test("the explorer's invariant results are the same step by step as when recomputed from scratch", () => {
  const subject = new ModelSubject("outage");
  const path: string[] = [];
  let frame = subject.frame(path);
  while (frame.choices.length > 0 && path.length < 24) {
    const { choices } = frame;
    path.push((choices.find(({ isFault }) => !isFault) ?? choices[0]!).move);
    frame = subject.frame(path);
    assertEquals(frame.lamps, new ModelSubject("outage").frame(path).lamps);
  }
});
