import { tryAllExamples } from "../testing/runs.ts";

// `deno task test` runs these property tests on a fifth of their examples only.
tryAllExamples();
await import("../backtrack/view_test.ts");
await import("../clones/histories_test.ts");
await import("../recovery/histories_test.ts");
await import("../reordering/linearizations_test.ts");
await import("../replica/view_test.ts");
