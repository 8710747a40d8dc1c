import { expect, test } from "vitest";
import { hex } from "#base/bytes.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { openSpillingSession } from "#testing/spilling-session.ts";
import { SortedEntries } from "./sorted-entries.ts";

test.each([
  { room: "on the disk", freeBytes: 2 ** 40, pieces: 16 },
  { room: "in memory alone", freeBytes: 0, pieces: 1 },
])(
  "entries are sorted as long as there is room $room, and leave nothing",
  async ({ freeBytes, pieces }) => {
    const { spill, files } = await openSpillingSession({}, freeBytes);
    let bytes = 0;
    const memory = {
      grow: (more: number) => (bytes += more),
      shrink: (less: number) => (bytes -= less),
    };
    const run = { spill, memory, pacer: { pace: () => undefined } } as unknown as StatementRun;
    const entries = new SortedEntries(run, 10_000);
    const random = new SimRandom(1);
    const keys: string[] = [];
    do {
      for (let count = 0; count < 250; count++) {
        const key = random.bytes(1 + random.integer(9));
        entries.add({ key, value: key, isUnique: false });
        keys.push(hex(key));
      }
    } while (await entries.makeRoom());
    expect(entries.count).toBe(250 * pieces);
    const sorted: string[] = [];
    for await (const writes of entries.requests()) {
      sorted.push(...writes.list().map(({ value = new Uint8Array(0) }) => hex(value)));
    }
    expect(sorted).toEqual(keys.sort());
    await entries.close();
    expect([bytes, spill.bytes, files()]).toEqual([0, 0, []]);
  },
);
