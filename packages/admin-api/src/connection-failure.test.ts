import { expect, test } from "vitest";
import { whyNotConnected } from "./connection-failure.ts";

test.each([
  [
    "No connection established. Last error: Error: connect ECONNREFUSED 127.0.0.1:1. Resolution note: ",
    "connect ECONNREFUSED 127.0.0.1:1",
  ],
  ["the name nowhere is not known", "the name nowhere is not known"],
])("%s", (details, reason) => {
  expect(whyNotConnected(details)).toBe(reason);
});
