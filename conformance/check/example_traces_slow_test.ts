import { it } from "@std/testing/bdd";
import { FullRecording } from "../../spec/testing/weakenings.ts";
import { conforming, satisfying, violating } from "./testing/example_traces.ts";

for (const [folder, traces] of Object.entries({ satisfying, violating, conforming })) {
  it(`omitting events or trusting clocks less reverses no verdict on a trace in traces/${folder}`, () => {
    for (const [name, trace] of traces) {
      const full = new FullRecording(trace);
      full.assertNoReversal(Object.values(full.weakenings).flat(), name);
    }
  });
}
