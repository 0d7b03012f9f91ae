import { loadPureTests } from "../load_tests.ts";

await loadPureTests("model/checker");
