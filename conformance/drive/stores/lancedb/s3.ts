import { connect } from "npm:@lancedb/lancedb@0.40.0";
import { lanceOnS3 } from "./on_s3.ts";

export default lanceOnS3("0.40.0", connect);
