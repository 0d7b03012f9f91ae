import { assertEquals } from "@std/assert";
import fc from "fast-check";
import type { Lsn } from "../../model/basics.ts";
import { examples } from "../testing/runs.ts";
import { BlockHistory, type BlockImage } from "./blocks.ts";

Deno.test("an image stays what it was, whatever is written, forgotten or annulled (property)", () => {
  const step = fc.tuple(fc.nat(9), fc.nat(5).map(String), fc.bigInt(0n, 12n));
  fc.assert(
    fc.property(fc.array(step, { minLength: 80 }), (steps) => {
      const history = new BlockHistory();
      const images: [BlockImage, Record<string, Lsn | undefined>][] = [];
      let [last, start] = [0n, 0n];
      for (const [kind, page, back] of steps) {
        // It may lie above the last record.
        const point = last + 2n - back;
        if (kind < 5) history.write({ lsn: ++last, page });
        else if (kind === 5) history.annul(point);
        else if (point < start) continue;
        else if (kind === 6) history.forgetUpto(start = point < last ? point : last);
        else {
          const copy = Object.entries(history.facts())
            .map(([page, lsns]) => [page, lsns.findLast((lsn) => lsn <= point)] as const);
          images.push([history.imageAt(point), Object.fromEntries(copy.filter(([, lsn]) => lsn))]);
        }
        assertEquals(history.size, Object.values(history.facts()).flat().length);
      }
      for (const [image, copy] of images) assertEquals(Object.fromEntries(image), copy);
    }),
    { seed: 1, numRuns: examples(100) },
  );
});
