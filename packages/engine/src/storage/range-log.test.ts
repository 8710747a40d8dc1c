import { expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { logEntryBytes, type LogEntry } from "./log-entry.ts";
import { RangeLog } from "./range-log.ts";

const allOf = (log: RangeLog) => log.entries(log.firstIndex, log.lastIndex + 1, Infinity);
const shown = ({ index, term, kind, command }: LogEntry) =>
  `${index} ${term} ${kind} ${Buffer.from(command).toString("latin1")}`;

test.each([1, 2, 3])(
  "a log has what a list of its entries has, and never changes one (seed %i)",
  (seed) => {
    const random = new SimRandom(seed);
    const log = new RangeLog(1);
    const handedOut = new Map<LogEntry, string>();
    let naive: LogEntry[] = [];
    let term = 1;
    for (let step = 0; step < 600; step++) {
      const somewhere = log.firstIndex + random.integer(naive.length + 1);
      if (random.chance(0.05)) {
        log.truncate(somewhere - 1);
        naive = naive.filter(({ index }) => index >= somewhere);
      } else {
        if (random.chance(0.05)) term++;
        const index = random.chance(0.05) ? somewhere : log.lastIndex + 1;
        const length = random.pick([0, 1, 30, 30, 30, 300, 9_000]);
        const command = Buffer.alloc(random.pick([1, 3]) * length + 5, step).subarray(
          5,
          5 + length,
        );
        const entry = {
          index,
          term,
          kind: random.chance(0.05) ? "configuration" : "command",
          command,
        } as const;
        log.append([entry], undefined);
        naive = [...naive.filter((each) => each.index < index), entry];
        for (const each of log.entries(index, index + 1, 0)) handedOut.set(each, shown(entry));
      }
      expect(allOf(log).map(shown)).toEqual(naive.map(shown));
      expect(naive.map(({ index }) => log.term(index))).toEqual(naive.map((each) => each.term));
      expect(log.term(log.lastIndex + 1)).toBeUndefined();
      expect(log.bytes).toBe(naive.reduce((sum, each) => sum + logEntryBytes(each), 0));
    }
    expect([...handedOut.keys()].map(shown)).toEqual([...handedOut.values()]);
  },
);

test.each([100, 10_000])(
  "commands of %i bytes keep nothing alive of the buffers that they came in",
  (length) => {
    const log = new RangeLog(1);
    for (let index = 1; index <= 200; index++) {
      const command = Buffer.alloc(65_536).subarray(0, length);
      log.append([{ index, term: 1, kind: "command", command }], undefined);
    }
    const memories = [...new Set(allOf(log).map(({ command }) => command.buffer))];
    expect(memories.reduce((sum, { byteLength }) => sum + byteLength, 0)).toBeLessThan(
      2 * log.bytes,
    );
  },
);
