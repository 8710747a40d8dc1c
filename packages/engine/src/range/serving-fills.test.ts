import { expect, test, vi } from "vitest";
import { assert } from "#base/assert.ts";
import { addMs, isBefore, type Timestamp } from "#base/hlc.ts";
import { key, RangeTransactions } from "#testing/range-transactions.ts";
import type { FillRequest } from "./range-requests.ts";

let lastTag = 0;

function fill(
  range: RangeTransactions,
  since: Timestamp,
  entries: Record<string, string>,
  more: Partial<FillRequest & { readonly isUnique: boolean }> = {},
): FillRequest {
  const { isUnique = false, ...rest } = more;
  return {
    kind: "fill",
    tag: Buffer.alloc(8, ++lastTag),
    since,
    writes: Object.entries(entries).map(([name, text]) => ({
      key: key(name),
      value: Buffer.from(text),
      mustBeAbsent: isUnique,
    })),
    notAfter: addMs(range.now(), 1_000),
    label: "job",
    ...rest,
  };
}

async function valuesOf(range: RangeTransactions, names: Iterable<string>): Promise<string> {
  const found = await Promise.all(
    [...names].map(async (name) => {
      const answer = await range.send(range.get(name, range.now()));
      const value = answer.kind === "values" ? answer.values[0] : undefined;
      return value === undefined ? "-" : Buffer.from(value).toString();
    }),
  );
  return found.join(" ");
}

test("a fill leaves alone what others have written or removed since", async () => {
  const range = await RangeTransactions.start(1);
  await range.send(range.commit({ a: "old", b: "old", c: "old" }));
  await range.send(range.commit({ b: undefined }));
  const since = range.now();
  await range.send(range.commit({ c: "theirs", d: "theirs", e: "theirs" }));
  await range.send(range.commit({ e: undefined }));
  const entries = { a: "new", b: "new", c: "new", d: "new", e: "new", f: "new" };
  expect(await range.send(fill(range, since, entries))).toMatchObject({ kind: "committed" });
  expect(await valuesOf(range, "abcdef")).toBe("new new theirs theirs - new");
  // It comes late, or again, and nothing changes.
  await range.send(range.commit({ f: undefined }));
  expect(await range.send(fill(range, since, entries))).toMatchObject({ kind: "committed" });
  expect(await valuesOf(range, "abcdef")).toBe("new new theirs theirs - -");
});

test("among many entries, a fill writes just those that nobody has written since", async () => {
  const range = await RangeTransactions.start(6);
  const names = Array.from({ length: 200 }, (_, at) => String(1_000 + at));
  const isTheirs = (at: number) => at === 0 || at === 199 || at % 70 < 2;
  const since = range.now();
  const theirs = names.filter((_, at) => isTheirs(at));
  await range.send(range.commit(Object.fromEntries(theirs.map((name) => [name, "theirs"]))));
  await range.send(fill(range, since, Object.fromEntries(names.map((name) => [name, "new"]))));
  expect(await valuesOf(range, names)).toBe(
    names.map((_, at) => (isTheirs(at) ? "theirs" : "new")).join(" "),
  );
});

test("what was read before a fill stays as it was", async () => {
  const range = await RangeTransactions.start(2);
  const since = range.now();
  const before = range.now();
  expect(await range.send(range.get("a", before))).toMatchObject({ values: [undefined] });
  await range.send(fill(range, since, { a: "new" }));
  expect(await range.send(range.get("a", before))).toMatchObject({ values: [undefined] });
  expect(await valuesOf(range, "a")).toBe("new");
});

test("a unique entry takes no other's place", async () => {
  const range = await RangeTransactions.start(3);
  await range.send(range.commit({ a: "mine", b: "theirs" }));
  const since = range.now();
  const isUnique = true;
  const mine = { a: "mine", c: "mine" };
  expect(await range.send(fill(range, since, mine, { isUnique }))).toMatchObject({
    kind: "committed",
  });
  const both = { b: "mine", d: "mine" };
  const taken = { kind: "keyExists", key: key("b") };
  expect(await range.send(fill(range, since, both, { isUnique }))).toEqual(taken);
  await range.send(range.commit({ e: "theirs" }));
  const later = { kind: "keyExists", key: key("e") };
  expect(await range.send(fill(range, since, { e: "mine" }, { isUnique }))).toEqual(later);
  expect(await valuesOf(range, "abcde")).toBe("mine theirs mine - theirs");
});

test("a fill waits for undecided writes, and writes nothing after its time", async () => {
  const range = await RangeTransactions.start(4);
  const since = range.now();
  await range.send(range.prewrite(range.transaction(), { a: "theirs" }));
  expect(await range.send(fill(range, since, { a: "new", b: "new" }))).toMatchObject({
    kind: "intents",
  });
  const notAfter = range.now();
  expect(await range.send(fill(range, since, { b: "new" }, { notAfter }))).toMatchObject({
    kind: "tooLate",
  });
  expect(await valuesOf(range, "b")).toBe("-");
});

test("a fill writes nothing when the lease ends while it looks at its keys", async () => {
  const range = await RangeTransactions.start(5);
  const replica = range.node.stores.replica(1);
  assert(replica !== undefined, "range 1 is here");
  let end: Timestamp | undefined;
  vi.spyOn(replica, "holdsLeaseUntil").mockImplementation((timestamp) => {
    end ??= addMs(timestamp, 1);
    return isBefore(timestamp, end);
  });
  const { store, hlc } = range.node;
  vi.spyOn(store, "mayHaveVersions").mockImplementationOnce(({ count }) => {
    hlc.receive(addMs(hlc.now(), 5));
    return new Uint8Array(count);
  });
  const request = fill(range, range.now(), { a: "new" });
  expect(await range.send(request)).toMatchObject({ kind: "notLeaseholder" });
  vi.restoreAllMocks();
  expect(await valuesOf(range, "a")).toBe("-");
});
