import { readFileSync, writeFileSync } from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { hex } from "#base/bytes.ts";
import { joined } from "#base/pieces.ts";
import { schemaRecordsSpan, stagingSpan } from "#catalog/record.ts";
import { Staging } from "#catalog/staging.ts";
import { JobRun } from "#jobs/job-run.ts";
import { decodeRequest, encodeRequest } from "#kv/request-codec.ts";
import { decodeResponse, encodeResponse } from "#kv/response-codec.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import type { Checkpoint } from "#sql/execute/unlocked/checkpoints.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { openSplitTable } from "#testing/split-table.ts";

const file = new URL("checkpoints-v14.json", import.meta.url);
const clock = { wallMs: 1_750_000_002_000, logical: 0 };
const request = { kind: "withhold", span: schemaRecordsSpan } as const;
const response = { kind: "withheld" } as const;

/** One in the middle of the first pass. A release that works out other digests could not go on from it. */
async function checkpointOfStatement(): Promise<Checkpoint | undefined> {
  const { run } = await openSplitTable({
    seed: 1,
    statements: [
      "CREATE TABLE t (id int PRIMARY KEY, s text)",
      "INSERT INTO t SELECT g, repeat('s', 9000) FROM generate_series(1, 20) g",
    ],
    knobs: { schemaChangeJobRows: 1, schemaChangeSortBytesMax: 100_000 },
  });
  const reached = vi.spyOn(JobRun.prototype, "reached");
  onTestFinished(() => reached.mockRestore());
  expect(await run("ALTER TABLE t ADD n serial REFERENCES t")).toBe("ALTER TABLE");
  const first = reached.mock.calls.find(([, checkpoint]) => checkpoint !== undefined)?.[1];
  return first as Checkpoint | undefined;
}

async function recordTakenOver(): Promise<string> {
  const { signal } = new AbortController();
  const runtime = simRuntime(1);
  vi.spyOn(runtime.random, "uuid").mockReturnValue("3d3e");
  const options = { runtime, kv: new MemoryKv(), signal: () => signal };
  await Staging.takeOver(await Staging.begin(16_384, 2, options), options);
  const { rows } = await options.kv.begin().scan(stagingSpan);
  return Buffer.from(rows[0]?.value ?? []).toString("utf8");
}

test("what cluster version 14 adds for checkpoints is read, and still written so", async () => {
  const written = {
    checkpoint: { ...(await checkpointOfStatement()), asOf: clock, stagedAt: clock },
    staging: await recordTakenOver(),
    request: hex(joined(encodeRequest({ clock, rangeId: 1, request }))),
    response: hex(joined(encodeResponse({ clock, response }))),
  };
  if (process.env["REWRITE"] === "1") {
    writeFileSync(file, `${JSON.stringify(written, undefined, 2)}\n`);
  }
  const golden = JSON.parse(readFileSync(file, "utf8")) as typeof written;
  expect(written).toEqual(golden);
  const decoded = decodeRequest(Buffer.from(golden.request, "hex")).request;
  expect(hex(joined(encodeRequest({ clock, rangeId: 1, request: decoded })))).toBe(golden.request);
  expect(decodeResponse(Buffer.from(golden.response, "hex")).response).toEqual(response);
});
