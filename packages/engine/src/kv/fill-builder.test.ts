import { expect, test } from "vitest";
import { joined } from "#base/pieces.ts";
import { EncodedWrites } from "#range/encoded-writes.ts";
import type { FillRequest } from "#range/range-requests.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import type { FilledEntry } from "./api.ts";
import { FillBuilder, fillWritesOf } from "./fill-builder.ts";
import { decodeRequest, encodeRequest } from "./request-codec.ts";

/** In key order, with lengths on both sides of what one byte can say. */
function entriesOf(count: number, valueBytesMax: number): FilledEntry[] {
  const random = new SimRandom(count);
  return Array.from({ length: count }, (_, at) => ({
    key: Buffer.from([at >> 8, at, ...random.bytes(random.pick([0, 3, 130]))]),
    value: Buffer.from(random.bytes(random.integer(valueBytesMax))),
    isUnique: random.chance(0.5),
  }));
}

const listed = (entries: readonly FilledEntry[]) =>
  entries.map(({ key, value, isUnique }) => ({ key, value, mustBeAbsent: isUnique }));

test("requests have all entries, and end when they are full or a key comes again", () => {
  const entries = entriesOf(2_300, 40);
  entries.splice(200, 0, ...entries.slice(199, 200));
  const builder = new FillBuilder();
  const requests = entries.flatMap((entry, at) => {
    if (at % 2 === 0) return builder.addEntry(entry) ?? [];
    const bytes = Buffer.concat([Uint8Array.of(9), entry.key, entry.value]);
    const keyEnd = 1 + entry.key.length;
    const { isUnique } = entry;
    return builder.add({ bytes, start: 1, keyEnd, end: bytes.length, isUnique }) ?? [];
  });
  const all = [...requests, ...[builder.take() ?? []].flat()];
  expect(all.map(({ length }) => length)).toEqual([200, 2_000, 101]);
  expect(all.flatMap((writes) => writes.list())).toEqual(listed(entries));
  expect(builder.take()).toBeUndefined();
});

test.each([
  [3, 140],
  [300, 140],
  [3, 60_000],
])("%i entries of up to %i bytes travel as a list of them does", (count, valueBytesMax) => {
  const entries = entriesOf(count, valueBytesMax);
  const at = { wallMs: 1, logical: 0 };
  const encode = (writes: FillRequest["writes"]) => {
    const head = {
      kind: "fill",
      tag: Buffer.alloc(8),
      since: at,
      notAfter: at,
      label: "",
    } as const;
    return Buffer.from(
      joined(encodeRequest({ clock: at, rangeId: 1, request: { ...head, writes } })),
    );
  };
  const encoded = encode(fillWritesOf(entries).slice(1));
  expect(encoded.equals(encode(listed(entries.slice(1))))).toBe(true);
  const { request } = decodeRequest(encoded);
  const writes = request.kind === "fill" ? EncodedWrites.of(request.writes).list() : [];
  expect(writes).toEqual(listed(entries.slice(1)));
});
