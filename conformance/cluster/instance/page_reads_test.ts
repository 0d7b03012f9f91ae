import { assertEquals } from "@std/assert";
import { sleep } from "../../cli/processes.ts";
import { REAL_CLOCK } from "../platform/real.ts";
import { PageReads } from "./page_reads.ts";

Deno.test("an instance stops asking all segments for each page once it has seen that reads are slow", async () => {
  const reads = new PageReads(new AbortController().signal, REAL_CLOCK);
  const requestsFor = async (page: number, ms: number) => {
    let requests = 0;
    const read = reads.readExtent({ first: page, last: page }, { ask: () => requests++ });
    await sleep(ms);
    reads.take({ page: `${page}`, from: "a1" }, []);
    await read;
    return requests;
  };
  assertEquals(await requestsFor(1, 200) > 1, true);
  assertEquals(await requestsFor(2, 60), 1);
});
