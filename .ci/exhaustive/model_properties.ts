/**
 * Runs the property tests of the model at full size. The quick tests run a sample of each.
 *
 * @module
 */
import { useFullSize } from "../../model/search/testing/samples.ts";

useFullSize();
await import("../../model/protocol/log_points_test.ts");
await import("../../model/search/machines_test.ts");
await import("../../model/search/quorum_overlap_test.ts");
await import("../../model/protocol/quorum_test.ts");
await import("../../model/protocol/segment_test.ts");
await import("../../model/protocol/writer_test.ts");
