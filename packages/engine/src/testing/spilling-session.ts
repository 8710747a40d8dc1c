import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { defaultKnobValues, type KnobValues } from "#base/knobs.ts";
import { FileDisk } from "#runtime/real/file-disk.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { SpillSpace } from "#runtime/spill-space.ts";
import { MemoryKv } from "./memory-kv.ts";
import { SqlClient } from "./sql-client.ts";
import type { MemoryWatches } from "#sql/execute/memory-account.ts";
import type { Session } from "#sql/session/protocol.ts";
import { createSessionFactory } from "#sql/session/session-factory.ts";

interface SpillingSession {
  readonly session: Session;
  readonly folder: string;
  /** Names of the files that are there. */
  files(): readonly string[];
  readonly spill: SpillSpace;
}

/** A session with a megabyte for each statement, and a real folder for its files until the test is over. */
export async function openSpillingSession(
  given: Partial<KnobValues> = {},
  freeBytes = 2 ** 40,
  leftBehind: readonly string[] = [],
  watches: MemoryWatches = {},
): Promise<SpillingSession> {
  const root = mkdtempSync(join(tmpdir(), "holo-spill-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const disk = new FileDisk(root);
  const folder = join(root, "temporary");
  if (leftBehind.length > 0) await disk.makeDirectory("temporary");
  for (const name of leftBehind) writeFileSync(join(folder, name), "rows");
  const knobs = { ...defaultKnobValues(), queryMemoryBytesMax: 1_048_576, ...given };
  const spill = await SpillSpace.open({ disk, knobs, freeBytes: () => freeBytes });
  const factory = await createSessionFactory({
    kv: new MemoryKv(),
    runtime: simRuntime(1),
    nodeId: 1,
    version: "0.1.0",
    knobs,
    spill,
    ...watches,
  });
  const session = await new SqlClient(factory).connect();
  return { session, spill, folder, files: () => (existsSync(folder) ? readdirSync(folder) : []) };
}
