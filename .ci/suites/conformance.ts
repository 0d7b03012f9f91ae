import { loadTests } from "../load_tests.ts";

// Skip the commands, which are a separate suite, and the live tests, which have separate tasks.
await loadTests("conformance", /^conformance\/commands\/|[/_]live_test\.ts$/);
