import { expect, test } from "vitest";
import { hex } from "#base/bytes.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { coordinatorOf, newTransactionId, withNewAttempt } from "./transaction-id.ts";

test("no attempt has the id of an earlier one, and all have the same coordinator", () => {
  const coordinator = { nodeId: 3, incarnation: 7 };
  let id = newTransactionId(new SimRandom(1), coordinator);
  const seen = new Set<string>();
  for (; !seen.has(hex(id)); id = withNewAttempt(id)) seen.add(hex(id));
  expect(seen.size).toBe(2 ** 16);
  expect(coordinatorOf(withNewAttempt(id))).toEqual(coordinator);
});
