import { assertEquals } from "@std/assert";
import { ModelSubject } from "./model_subject.ts";

Deno.test("a frame is the same whichever frames were made before it", () => {
  const path = ["volume.creates", "writer.allocates", "a1.stores.1", "a1.acks.1", "b1.stores.1"];
  const subject = new ModelSubject("small");
  const aside = [...path.slice(0, 2), "a1.crashes"];
  for (const one of [path.slice(0, 2), path.slice(0, 3), aside, path, path.slice(0, 4)]) {
    assertEquals(subject.frame(one), new ModelSubject("small").frame(one));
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
