import { connect } from "npm:@lancedb/lancedb@0.37.1";
import { lanceOnS3 } from "./lance_on_s3.ts";

export default lanceOnS3("0.37.1", connect);
