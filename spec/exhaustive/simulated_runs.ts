import { tryAllExamples } from "../testing/runs.ts";

tryAllExamples();
await import("../monitor/simulated_runs_slow_test.ts");
await import("../monitor/branching_histories_slow_test.ts");
await import("../monitor/weaker_recordings_slow_test.ts");
