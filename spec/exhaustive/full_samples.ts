// Runs the quick tests that check a small random sample again, with all their examples.
import { tryAllExamples } from "../testing/runs.ts";

tryAllExamples();
await import("../history/levels_test.ts");
await import("../simulation/swarm_test.ts");
