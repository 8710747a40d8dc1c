import { expect, test } from "vitest";
import { ByteWriter } from "#base/byte-writer.ts";
import { readLogRecord, writeLogRecord, type LogRecord } from "./log-record.ts";

const recordBytes = 4 * 2 ** 20;

test.for([1, 40, 4_000])("a record of 4 MB in %i entries is written in steps", (count) => {
  const record: LogRecord = {
    kind: "append",
    rangeId: 1,
    truncated: { index: 0, term: 0 },
    hardState: { term: 1, vote: 1, commit: 0 },
    entries: Array.from({ length: count }, (_, at) => ({
      index: at + 1,
      term: 1,
      kind: "command",
      command: Buffer.alloc(Math.ceil(recordBytes / count), at),
    })),
  };
  const writer = new ByteWriter();
  const steps = Array.from(writeLogRecord(writer, { sequence: 1, durableSequence: 0 }, record));
  expect(steps.length).toBeGreaterThanOrEqual(6);
  const read = readLogRecord(Buffer.from(writer.finish()), 0, () => true);
  const commandsOf = (one: LogRecord | undefined) =>
    Buffer.concat(one?.entries.map(({ command }) => command) ?? []);
  expect(commandsOf(read?.record).equals(commandsOf(record))).toBe(true);
});
