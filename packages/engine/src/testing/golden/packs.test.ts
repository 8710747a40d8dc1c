import { readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { hex, keyString } from "#base/bytes.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { putHistoryPack } from "#storage/history-level.ts";
import { HistoryPacks } from "#storage/history-packs.ts";
import { MemoryStore, MemoryTables } from "#storage/memory-store.ts";
import { lostPack, PackReader, PackWriter, startOfPack } from "#storage/pack.ts";
import {
  decodeHistory,
  decodeNewest,
  historyTimestamp,
  isNewestIntact,
  ungroupKey,
} from "#storage/version-codec.ts";
import { decodeRunBatch, encodeWriteBatch } from "#storage/write-batch.ts";

const file = new URL("packs-v5.json", import.meta.url);
const bytesOf = (digits: string) => Buffer.from(digits, "hex");

const stamp = {
  timestamp: { wallMs: 1_750_000_000_000, logical: 2 },
  tag: Buffer.from("one tag."),
};
const writes = [
  { key: bytesOf("0201a1"), value: Buffer.from("a row") },
  { key: bytesOf("0201a2"), value: undefined },
  { key: bytesOf("0201a200"), value: Buffer.alloc(0) },
];

test("packs of cluster version 5 are read, and still written so", () => {
  const run = decodeRunBatch(encodeWriteBatch({ ...stamp, writes }), 1)?.writes;
  if (run === undefined) throw new Error("the writes make no run");
  const { end, value } = new PackWriter().write(stamp, run, 0, run.count);
  const written = {
    end: hex(end),
    pack: hex(value),
    lost: hex(lostPack(bytesOf("0201"), end).value),
  };
  if (process.env["REWRITE"] === "1") {
    writeFileSync(file, `${JSON.stringify(written, undefined, 2)}\n`);
  }
  const golden = JSON.parse(readFileSync(file, "utf8")) as typeof written;
  expect(written).toEqual(golden);

  const pack = new PackReader();
  expect(pack.load(bytesOf(golden.end), bytesOf(golden.pack))).toBe(true);
  const found = Array.from({ length: pack.count }, (_, at) => {
    const [key, row] = [Buffer.from(pack.keyAt(at)), pack.rowAt(at)];
    expect(isNewestIntact(key, row)).toBe(true);
    return { key, ...decodeNewest(row) };
  });
  expect(found).toEqual(writes.map((write) => ({ ...write, ...stamp })));
  expect(pack.load(bytesOf(golden.end), bytesOf(golden.lost))).toBe(false);
  expect(startOfPack(bytesOf(golden.end), bytesOf(golden.lost))).toEqual(bytesOf("0201"));
});

test("packs in the history, of cluster version 13, are read, and still written so", () => {
  const { end, pack } = JSON.parse(readFileSync(file, "utf8")) as Record<"end" | "pack", string>;
  const replacedAt = { wallMs: 1_750_000_060_000, logical: 1 };
  const written: Record<string, string> = {};
  putHistoryPack(
    { put: (_, key, value) => (written[hex(key)] = hex(value)), remove: () => undefined },
    { level: 1, end: keyString(bytesOf(end)), value: bytesOf(pack), replacedAt },
  );
  const newer = new URL("history-packs-v13.json", import.meta.url);
  if (process.env["REWRITE"] === "1") {
    writeFileSync(newer, `${JSON.stringify(written, undefined, 2)}\n`);
  }
  const golden = JSON.parse(readFileSync(newer, "utf8")) as typeof written;
  expect(written).toEqual(golden);

  const tables = new MemoryTables();
  for (const [key, value] of Object.entries(golden)) {
    tables.tables.replaced.set(keyString(bytesOf(key)), bytesOf(value));
  }
  const history = new HistoryPacks(new MemoryStore(new SimClock(), tables));
  const found: unknown[] = [];
  history.scan({ start: Buffer.alloc(0), end: undefined }, (key, value) => {
    return found.push({ key: ungroupKey(key), ...decodeHistory(value, historyTimestamp(key)) }) > 0;
  });
  history.levels[1]?.scanTimes("", (_, time) => found.push(time) > 0);
  expect(found).toEqual([...writes.map((write) => ({ ...write, ...stamp })), replacedAt]);
});
