import { expect, test } from "vitest";
import { whyNotConnected } from "./connection-failure.ts";

test.each([
  [
    "No connection established. Last error: Error: connect ECONNREFUSED 127.0.0.1:1. Resolution note: ",
    "connect ECONNREFUSED 127.0.0.1:1",
  ],
  [
    "No connection established. Last error: read ECONNRESET (2026-01-31T09:45:44.730Z). Resolution note: ",
    "read ECONNRESET",
  ],
  [
    "No connection established. Last error: Failed to connect (2026-01-31T09:45:44.730Z). Resolution note: ",
    "the other side hung up at once; it may want TLS, or another certificate",
  ],
  ["the name nowhere is not known", "the name nowhere is not known"],
])("%s", (details, reason) => {
  expect(whyNotConnected(details)).toBe(reason);
});
