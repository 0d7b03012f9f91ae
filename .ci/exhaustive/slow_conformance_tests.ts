import { loadSlowTests } from "../load_tests.ts";

await loadSlowTests("conformance");
