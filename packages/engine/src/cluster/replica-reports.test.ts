import { expect, test } from "vitest";
import type { RangeDescriptor } from "#range/range-descriptor.ts";
import type { CallHandler } from "#runtime/calls.ts";
import { ReplicaReports, type ReplicaReportsOptions } from "./replica-reports.ts";

function replicaOf(rangeId: number, generation = 1) {
  const span = { start: Buffer.of(rangeId), end: undefined };
  const descriptor: RangeDescriptor = { rangeId, generation, span, replicas: [], nextReplicaId: 2 };
  const raft = { role: "leader", term: 4, appliedIndex: 5, commitIndex: 6, lastIndex: 7 };
  return { rangeId, replicaId: 1, descriptor, raft, isLeaseholder: true, isClosed: false };
}

/** Node 2 with so many replicas. `answer` stands for what other nodes say to it. */
function start(count: number, parts: { onPause?: () => void; answer?: Uint8Array } = {}) {
  const replicas = new Map(Array.from({ length: count }, (_, at) => [at + 1, replicaOf(at + 1)]));
  const handlers: CallHandler[] = [];
  const reports = new ReplicaReports({
    nodeId: 2,
    clock: { wallMs: () => 99, yield: () => Promise.resolve(parts.onPause?.()) },
    random: { integer: () => 7 },
    calls: {
      handle: (_method: string, handler: CallHandler) => handlers.push(handler),
      call: () => Promise.resolve(parts.answer),
    },
    stores: {
      unsorted: () => replicas.values(),
      replica: (rangeId: number) => replicas.get(rangeId),
      statistics: () => ({ liveKeys: 8, liveBytes: 9 }),
    },
  } as unknown as ReplicaReportsOptions);
  const call = { aborted: false, execution: "", signal: new AbortController().signal };
  return { reports, replicas, ask: (question: Uint8Array) => handlers[0]?.(1, question, call) };
}

test("a split and a merge during a pause are whole in the answer", async () => {
  const { reports, replicas } = start(1_500, {
    onPause() {
      replicas.set(1, replicaOf(1, 2)).set(2_000, replicaOf(2_000, 2));
      replicas.set(5, replicaOf(5, 2)).delete(6);
    },
  });
  const { byRange } = await reports.of(2, 500, undefined);
  const generations = [1, 2_000, 5, 6].map((id) => byRange.get(id)?.descriptor.generation);
  expect(generations).toEqual([2, 2, 2, undefined]);
});

/** As release 9a5605c writes the one replica of `start(1)`. */
const firstFormat = "0101010201000104050607080900000000000000000000000000000000630101010100010200";

test("a release that knows only the first format is answered in it, and understood", async () => {
  const answer = Uint8Array.fromHex(firstFormat);
  const { reports, ask } = start(1, { answer });
  expect(new Uint8Array((await ask(new Uint8Array(0))) as Uint8Array).toHex()).toBe(firstFormat);
  const own = await reports.of(2, 500, undefined);
  const other = await reports.of(1, 500, await start(3).reports.of(2, 500, undefined));
  expect([other.atMs, other.byRange]).toEqual([99, own.byRange]);
});
