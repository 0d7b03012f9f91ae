import { loadTests } from "../load_tests.ts";

// The tests of `drive` are a separate suite.
await loadTests("conformance", /^conformance\/drive\//);
await loadTests("docs/generator");
