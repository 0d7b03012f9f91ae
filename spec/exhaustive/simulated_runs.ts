import { tryAllExamples } from "../testing/runs.ts";

tryAllExamples();
await import("../simulated_runs_test.ts");
await import("../branching_histories_test.ts");
await import("../weaker_recordings_test.ts");
