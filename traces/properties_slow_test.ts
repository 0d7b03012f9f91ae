import { testProperties } from "./testing/properties.ts";

testProperties(100);
