import { tryAllExamples } from "../testing/runs.ts";

tryAllExamples();
await import("../monitor/simulators_slow_test.ts");
await import("../monitor/weaker_recordings_slow_test.ts");
