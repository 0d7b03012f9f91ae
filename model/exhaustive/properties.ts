/**
 * Runs the property tests of the model at full size. The quick tests run a sample of each.
 *
 * @module
 */
import { useFullSize } from "../testing/samples.ts";

useFullSize();
await import("../backup/backup_test.ts");
await import("../clones/clones_test.ts");
await import("../log_points_test.ts");
await import("../machines_test.ts");
await import("../quorum/overlap_test.ts");
await import("../quorum/quorum_test.ts");
await import("../segment/segment_test.ts");
await import("../writer/writer_test.ts");
