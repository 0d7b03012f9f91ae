import { loadSlowTests } from "../load_tests.ts";

for (const folder of ["model", "traces", "spec"]) await loadSlowTests(folder);
