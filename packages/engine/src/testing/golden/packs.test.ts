import { readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { hex } from "#base/bytes.ts";
import { lostPack, PackReader, PackWriter, startOfPack } from "#storage/pack.ts";
import { decodeNewest, isNewestIntact } from "#storage/version-codec.ts";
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
