import { expect, test } from "vitest";
import { allSteps } from "#base/steps.ts";
import { parsePairs } from "./hstore-text.ts";

test.each(["a", "a=", "a=>", "=>1", '"a=>1', 'a=>"1', "a=>1 b=>2", "a=>\\"])(
  "%s is no hstore",
  (text) => {
    expect(() => allSteps(parsePairs(text))).toThrow(expect.objectContaining({ code: "42601" }));
  },
);
