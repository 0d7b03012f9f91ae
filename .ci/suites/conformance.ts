import { loadTests } from "../load_tests.ts";

// The commands are a suite of their own, and each live server has a task of its own.
await loadTests("conformance", /^commands\/|[/_]live_test\.ts$/);
