import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { FileDisk } from "#runtime/real/file-disk.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { LogRoom } from "./log-room.ts";

const segmentBytes = 4 * 2 ** 20;

/** Has a log whose segment is used up reserve the next, with `onRest` in place of each rest. Returns how many there were. */
async function countRests(onRest: (room: LogRoom) => void): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), "holo-log-room-"));
  const disk = new FileDisk(folder);
  await disk.makeDirectory("wal");
  const runtime = simRuntime(1);
  const sleep = vi.spyOn(runtime.clock, "sleep").mockImplementation(() => {
    onRest(room);
    return Promise.resolve();
  });
  const room = new LogRoom({
    runtime,
    disk,
    directory: "wal",
    segmentBytes,
    leftBytes: () => 0,
    queuedBytes: () => 0,
  });
  onTestFinished(async () => {
    await room.close();
    rmSync(folder, { recursive: true });
  });
  room.reserve(2);
  await vi.waitUntil(() => room.holds(1), { timeout: 30_000 });
  return sleep.mock.calls.length;
}

test("a segment is reserved with rests, until a write waits for it", async () => {
  expect(await countRests(() => {})).toBe(3);
  const claims: unknown[] = [];
  expect(await countRests((room) => claims.push(room.claim(2 ** 20)))).toBe(1);
  expect(await Promise.all(claims)).toEqual([expect.any(Function)]);
});
