import dns, { type LookupAddress } from "node:dns";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { addressesOf } from "./host-addresses.ts";

// The process remembers names, and other test files share it. So each test has a name of its own, in a domain that only this file uses.

let lookups: PromiseWithResolvers<LookupAddress[]>[];

beforeEach(() => {
  lookups = [];
  vi.useFakeTimers();
  const lookup = () => lookups[lookups.push(Promise.withResolvers()) - 1]?.promise;
  vi.spyOn(dns.promises, "lookup").mockImplementation(lookup as never);
});

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

const answer = (address: string) => lookups.at(-1)?.resolve([{ address, family: 4 }]);
const fail = (code: string) => lookups.at(-1)?.reject(Object.assign(new Error(code), { code }));

/** The name was at 127.0.0.1 a while ago. */
async function learn(name: string): Promise<void> {
  const asked = addressesOf(name);
  answer("127.0.0.1");
  await asked;
  await vi.advanceTimersByTimeAsync(1_000);
}

test("all who ask for a name within a second share one lookup", async () => {
  const asked = [addressesOf("shared.invalid"), addressesOf("shared.invalid")];
  answer("127.0.0.1");
  expect(await Promise.all(asked)).toEqual([["127.0.0.1"], ["127.0.0.1"]]);
  await vi.advanceTimersByTimeAsync(900);
  expect(await addressesOf("shared.invalid")).toEqual(["127.0.0.1"]);
  expect(lookups).toHaveLength(1);
});

test("a name that has moved gives its new address", async () => {
  await learn("moved.invalid");
  const asked = addressesOf("moved.invalid");
  await vi.advanceTimersByTimeAsync(100);
  answer("127.0.0.2");
  expect(await asked).toEqual(["127.0.0.2"]);
});

test("the last address stands in for a slow lookup, whose answer serves those who come later", async () => {
  await learn("slow.invalid");
  for (let attempt = 0; attempt < 3; attempt++) {
    const [addresses] = await Promise.all([
      addressesOf("slow.invalid"),
      vi.advanceTimersByTimeAsync(1_500),
    ]);
    expect(addresses).toEqual(["127.0.0.1"]);
  }
  answer("127.0.0.2");
  await vi.advanceTimersByTimeAsync(0);
  expect(await addressesOf("slow.invalid")).toEqual(["127.0.0.2"]);
  expect(lookups).toHaveLength(2);
});

test.each(["EAI_AGAIN", "ENOTFOUND"])("the last address stands in after %s", async (code) => {
  await learn(`${code}.invalid`);
  const asked = addressesOf(`${code}.invalid`);
  fail(code);
  expect(await asked).toEqual(["127.0.0.1"]);
});

test("a lookup that fails when nobody waits for it any more is forgotten", async () => {
  await learn("late.invalid");
  await Promise.all([addressesOf("late.invalid"), vi.advanceTimersByTimeAsync(5_000)]);
  fail("EAI_AGAIN");
  await vi.advanceTimersByTimeAsync(0);
  const asked = addressesOf("late.invalid");
  answer("127.0.0.2");
  expect(await asked).toEqual(["127.0.0.2"]);
});

test.each([
  ["ENOTFOUND", "the name new.invalid is not known"],
  ["EAI_AGAIN", "the name service gave no answer for new.invalid: EAI_AGAIN"],
])("a name without an earlier address fails with %s", async (code, message) => {
  const asked = addressesOf("new.invalid");
  fail(code);
  await expect(asked).rejects.toThrow(message);
});
