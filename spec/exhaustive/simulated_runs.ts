import { tryAllExamples } from "../testing/runs.ts";

tryAllExamples();
await import("../simulated_runs_test.ts");
