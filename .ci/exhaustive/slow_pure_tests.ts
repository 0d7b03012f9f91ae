import { loadSlowTests } from "../load_tests.ts";

for (const folder of ["checker", "model", "traces", "spec"]) await loadSlowTests(folder);
