import { readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { decodeCommand } from "#range/command.ts";
import { writeTransactionCommand, type RunCommand } from "#range/transaction-command.ts";
import {
  decodeIntentRun,
  encodeIntentRun,
  intentOf,
  type IntentRun,
} from "#storage/intent-runs.ts";

const file = new URL("runs-v4.json", import.meta.url);

interface Golden {
  readonly prewriteRun: string;
  readonly resolveSpan: string;
  /** A row of the store's table `run`. */
  readonly row: string;
}

const hexOf = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");
const bytesOf = (hex: string) => Buffer.from(hex, "hex");

const place = { leaseSequence: 3, leaseAppliedIndex: 300 };
const timestamp = { wallMs: 1_750_000_000_123, logical: 5 };
const transaction = {
  id: Buffer.alloc(16, 7),
  anchorKey: bytesOf("0201a1"),
  startTimestamp: { wallMs: 1_750_000_000_000, logical: 0 },
  expiration: { wallMs: 1_750_000_010_000, logical: 0 },
  label: "COPY sales",
};
const writes = [
  { key: bytesOf("0201a1"), value: Buffer.from("a row") },
  { key: bytesOf("0201a2"), value: undefined },
  { key: bytesOf("0201a200"), value: Buffer.alloc(0) },
];
const resolveSpan = {
  kind: "resolveSpan",
  ...place,
  transactionId: transaction.id,
  outcome: { kind: "committed", timestamp },
  span: { start: bytesOf("0201a1"), end: bytesOf("0201a3") },
} as const;

const runIn = (entry: Uint8Array) => (decodeCommand(entry) as RunCommand).run;
const intentsOf = (run: IntentRun) =>
  Array.from({ length: run.writes.count }, (_, index) => intentOf(run, index));

test("runs of intents of cluster version 4 are read, and still written so", () => {
  const command = { kind: "prewriteRun", ...place, transaction, timestamp, writes } as const;
  const entry = writeTransactionCommand(command);
  const written: Golden = {
    prewriteRun: hexOf(entry),
    resolveSpan: hexOf(writeTransactionCommand(resolveSpan)),
    row: hexOf(encodeIntentRun(runIn(entry))),
  };
  if (process.env["REWRITE"] === "1") {
    writeFileSync(file, `${JSON.stringify(written, undefined, 2)}\n`);
  }
  const golden = JSON.parse(readFileSync(file, "utf8")) as Golden;
  expect(written).toEqual(golden);

  const intents = writes.map((write) => ({ ...write, timestamp, transaction }));
  expect(intentsOf(runIn(bytesOf(golden.prewriteRun)))).toEqual(intents);
  expect(intentsOf(decodeIntentRun(bytesOf(golden.row)))).toEqual(intents);
  expect(decodeCommand(bytesOf(golden.resolveSpan))).toEqual(resolveSpan);
});
