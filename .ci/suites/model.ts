import { loadPureTests } from "../load_tests.ts";

// The tests of the model checker are a separate suite.
await loadPureTests("model", /^model\/checker\//);
