import * as fc from "fast-check";
import { expect, test } from "vitest";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { SimDisk } from "#runtime/sim/sim-disk.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryStore, MemoryTables } from "#storage/memory-store.ts";
import { Store } from "#storage/store.ts";
import { decodeCommand } from "./command.ts";
import { effectOf, intentsPerCommand, writeTransactionCommand } from "./transaction-command.ts";

const bytes = fc.uint8Array({ minLength: 1, maxLength: 12 }).map((array) => Buffer.from(array));
const optionalBytes = fc.option(bytes, { nil: undefined });
const timestamp = fc.record({
  wallMs: fc.nat(),
  logical: fc.integer({ min: 0, max: 2 ** 18 - 1 }),
});
const id = fc.uint8Array({ minLength: 16, maxLength: 16 }).map((array) => Buffer.from(array));
const place = { leaseSequence: fc.nat(), leaseAppliedIndex: fc.nat() };
const span = fc.record({ start: bytes, end: optionalBytes });

const command = fc.oneof(
  fc.record({
    kind: fc.constant("prewrite" as const),
    ...place,
    transaction: fc.record({
      id,
      anchorKey: bytes,
      startTimestamp: timestamp,
      expiration: timestamp,
      label: fc.string(),
    }),
    timestamp,
    writes: fc.array(fc.record({ key: bytes, value: optionalBytes })),
  }),
  fc.record({
    kind: fc.constant("end" as const),
    ...place,
    record: fc.record({
      transactionId: id,
      anchorKey: bytes,
      commitTimestamp: timestamp,
      expiration: timestamp,
      writtenSpans: fc.array(span),
    }),
  }),
  fc.record({
    kind: fc.constant("resolve" as const),
    ...place,
    transactionId: id,
    outcome: fc.oneof(
      fc.record({ kind: fc.constant("committed" as const), timestamp }),
      fc.record({ kind: fc.constant("aborted" as const) }),
    ),
    keys: fc.array(bytes),
  }),
  fc.record({
    kind: fc.constant("resolveSpan" as const),
    ...place,
    transactionId: id,
    outcome: fc.record({ kind: fc.constant("committed" as const), timestamp }),
    span: fc.record({ start: bytes, end: bytes }),
  }),
  fc.record({ kind: fc.constant("forget" as const), ...place, transactionId: id }),
);

test("commands survive their encoding", async () => {
  await fc.assert(
    fc.property(command, (sent) => {
      expect(decodeCommand(writeTransactionCommand(sent))).toEqual(sent);
    }),
  );
});

test("a resolve of more intents than are applied in one go is refused", () => {
  const keys = Array.from({ length: intentsPerCommand + 1 }, (_, n) => Buffer.from(`k${n}`));
  const encoded = writeTransactionCommand({
    kind: "resolve",
    leaseSequence: 1,
    leaseAppliedIndex: 1,
    transactionId: Buffer.alloc(16),
    outcome: { kind: "aborted" },
    keys,
  });
  expect(() => decodeCommand(encoded)).toThrow("too many keys");
});

test("a resolve takes the transaction's intents on its keys, whatever lies between them", async () => {
  const names = Array.from({ length: 40 }, (_, n) => `k${String(n).padStart(2, "0")}`);
  const writers = { own: Buffer.alloc(16, 1), other: Buffer.alloc(16, 2) };
  const at = { wallMs: 1, logical: 0 };
  const layout = fc.record({
    laid: fc.array(fc.constantFrom("own", "own", "own", "other", undefined), {
      minLength: names.length,
      maxLength: names.length,
    }),
    flushed: fc.boolean(),
    asked: fc.shuffledSubarray(names, { minLength: 1 }),
    isSorted: fc.boolean(),
  });
  await fc.assert(
    fc.property(layout, async ({ laid, flushed, asked, isSorted }) => {
      const clock = new SimClock();
      const disk = new SimDisk(clock.time, new SimRandom(1)).attach();
      const backend = new MemoryStore(clock, new MemoryTables());
      const options = { knobs: { diskReserveBytes: 0 }, intentBytesMax: 2_000 };
      const runtime = simRuntime(1, { clock });
      const store = await clock.run(Store.open(runtime, disk, backend, options));
      const intents = laid.flatMap((writer, n) => {
        if (writer === undefined) return [];
        const key = Buffer.from(names[n] ?? "");
        const transaction = {
          id: writers[writer],
          anchorKey: key,
          startTimestamp: at,
          expiration: at,
          label: "",
        };
        return [{ key, intent: { key, value: key, timestamp: at, transaction } }];
      });
      store.apply({ rangeId: 1, appliedIndex: 1, intents });
      if (flushed) await clock.run(store.flush());
      const keys = isSorted ? asked.toSorted() : asked;
      const effect = effectOf(
        {
          kind: "resolve",
          leaseSequence: 1,
          leaseAppliedIndex: 1,
          transactionId: writers.own,
          outcome: { kind: "committed", timestamp: { wallMs: 2, logical: 0 } },
          keys: keys.map((name) => Buffer.from(name)),
        },
        store,
      );
      const own = keys.filter((name) => laid[names.indexOf(name)] === "own");
      expect(effect.intents?.map(({ key }) => Buffer.from(key).toString())).toEqual(own);
      expect(
        (effect.batch?.writes ?? []).map(({ value }) => Buffer.from(value ?? "").toString()),
      ).toEqual(own);
      await clock.run(store.close());
    }),
  );
});
