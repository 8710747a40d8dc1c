import { expect, test } from "vitest";
import { InvariantViolation } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import { indexPrefix } from "#base/keys.ts";
import type { GetRequest } from "#range/range-requests.ts";
import type { HlcClock } from "#range/hlc-clock.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { Calls } from "#runtime/calls.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import type { FurtherReads } from "./further-reads.ts";
import { RangeCalls } from "./range-calls.ts";
import { RemoteRequestLog } from "./remote-request-log.ts";
import type { ScanTasks } from "./scan-tasks.ts";
import type { Targets } from "./targets.ts";

const get: GetRequest = {
  kind: "get",
  keys: [Uint8Array.of(1)],
  timestamp: undefined,
  uncertaintyLimit: { wallMs: 0, logical: 0 },
};
const stopReason = "a request to a range broke an invariant";
const here = { node: 1, rangeId: 1 };

/** Range calls of a node whose ranges fail in this way; `stopped` is why the node stopped. */
function failing(execute: () => Promise<never>) {
  const stopped: string[] = [];
  const runtime = simRuntime(1, { onFatal: (reason) => stopped.push(reason) });
  const rangeCalls = new RangeCalls({
    runtime,
    hlc: {} as HlcClock,
    calls: { handle: () => undefined } as unknown as Calls,
    stores: { execute } as unknown as NodeReplicas,
    targets: {} as Targets,
    tasks: {} as ScanTasks,
    furtherReads: {} as FurtherReads,
    self: 1,
    served: new RemoteRequestLog(runtime, { logMinDurationStatementMs: -1 }),
  });
  return { rangeCalls, runtime, stopped };
}

const violation = () => {
  throw new InvariantViolation("a version has no timestamp");
};

test("a violation in a range stops the node, whichever way the read was asked for", async () => {
  const { rangeCalls, stopped } = failing(violation);
  expect(() => rangeCalls.executeNow(1, get)).toThrow(stopReason);
  expect(() => rangeCalls.execute(here, get, { timeoutMs: 0 })).toThrow(stopReason);
  expect(stopped).toHaveLength(2);
});

test("a violation after a wait stops the node too", async () => {
  const { rangeCalls, runtime, stopped } = failing(async () => violation());
  const answer = Promise.resolve(rangeCalls.execute(here, get, { timeoutMs: 1_000 }));
  await expect(runtime.clock.run(answer)).rejects.toThrow(stopReason);
  expect(stopped).toHaveLength(1);
});

test("an error for the client does not stop the node; a read given up on leaves nothing behind", async () => {
  const { rangeCalls, runtime, stopped } = failing(() =>
    Promise.reject(new SqlError("disk_full", "no space")),
  );
  expect(rangeCalls.executeNow(1, get)).toBeUndefined();
  const answer = Promise.resolve(rangeCalls.execute(here, get, { timeoutMs: 1_000 }));
  await expect(runtime.clock.run(answer)).rejects.toThrow("no space");
  expect(stopped).toEqual([]);
});

test("long work gives way to the statements of other nodes, but not to their polls", async () => {
  const cluster = new SimCluster(1);
  await cluster.bootstrap(3);
  const { time } = cluster;
  const { loop, clock } = cluster.node(1).running.runtime;
  await time.run(clock.sleep(5_000));
  expect(loop.answerCount).toBe(0);
  const trace = { execution: "2-1", add: () => {} };
  await time.run(cluster.kv(2).begin({ trace }).get(indexPrefix(16_384, 1)));
  expect(loop.answerCount).toBe(1);
});

test("a node knows when a peer has last replied, so that the wait for it does not count as work", async () => {
  const cluster = new SimCluster(1);
  await cluster.bootstrap(3);
  const { loop, clock } = cluster.node(2).running.runtime;
  const askedAtMs = clock.monotonicMs();
  await cluster.time.run(cluster.kv(2).begin({}).get(indexPrefix(16_384, 1)));
  expect(loop.repliedAtMs).toBeGreaterThan(askedAtMs);
});
