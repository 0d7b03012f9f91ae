import { loadTests } from "../load_tests.ts";

// Skip the commands, which are a separate suite.
await loadTests("conformance", /^conformance\/commands\//);
