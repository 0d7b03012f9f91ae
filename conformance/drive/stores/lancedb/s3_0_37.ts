import { connect } from "npm:@lancedb/lancedb@0.37.1";
import { lanceOnS3 } from "./on_s3.ts";

// The classes of two versions are different types, although the calls that are used are the same.
export default lanceOnS3("0.37.1", connect as never);
