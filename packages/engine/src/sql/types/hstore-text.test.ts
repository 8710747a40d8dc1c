import { expect, test } from "vitest";
import { parsePairs } from "./hstore-text.ts";
import { allSteps } from "./steps.ts";

test.each(["a", "a=", "a=>", "=>1", '"a=>1', 'a=>"1', "a=>1 b=>2", "a=>\\"])(
  "%s is no hstore",
  (text) => {
    expect(() => allSteps(parsePairs(text))).toThrow(expect.objectContaining({ code: "42601" }));
  },
);
