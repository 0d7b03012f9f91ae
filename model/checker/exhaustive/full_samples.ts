import { useFullSamples } from "../testing/sample_size.ts";

useFullSamples();
await import("../search/breadth_first_search_test.ts");
await import("../search/decision_tree_test.ts");
await import("../search/live_actors_test.ts");
await import("../search/sleep_sets_test.ts");
await import("../search/state_store_test.ts");
await import("../search/walks_test.ts");
await import("../symmetry/canonical_state_test.ts");
