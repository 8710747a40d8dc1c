import { expect, test } from "vitest";
import { addMs } from "#base/hlc.ts";
import { catalogSpan } from "#base/keys.ts";
import { key } from "#testing/range-transactions.ts";
import { SimCluster } from "#testing/sim-cluster.ts";

test.each([
  { nodeId: 2, pauseMs: 2, hasPromise: true },
  { nodeId: 2, pauseMs: 20, hasPromise: false },
  { nodeId: 1, pauseMs: 2, hasPromise: false },
])(
  "where node 1 serves rows and catalog in one range, node $nodeId has a promise for statements $pauseMs ms apart: $hasPromise",
  async ({ nodeId, pauseMs, hasPromise }) => {
    const cluster = new SimCluster(1, { knobs: { rebalanceEnabled: false } });
    await cluster.bootstrap(3);
    const kv = cluster.kv(nodeId);
    await cluster.time.run(kv.begin().get(key("a")));
    const served: boolean[] = [];
    while (served.length < 1_000) {
      served.push(kv.promiseOn(catalogSpan, key("a"), kv.begin()) !== undefined);
      await cluster.time.runFor(pauseMs);
    }
    expect(new Set(served.slice(200))).toEqual(new Set([hasPromise]));
  },
);

test("promises that are asked for without end run out for a schema change, although their range takes in another", async () => {
  const cluster = new SimCluster(1, { knobs: { rebalanceEnabled: false, mergeEnabled: false } });
  const { time } = cluster;
  await cluster.bootstrap(3);
  const { stores, hlc, runtime, cluster: parts } = cluster.node(1).running;
  await time.run(parts.splits.splitAt(key("a")));
  await time.runFor(1_000);
  const replica = stores.replica(1);
  const renew = () =>
    void replica?.execute({ kind: "promise", span: catalogSpan, until: addMs(hlc.now(), 400) });
  renew();
  const stopRenewing = runtime.clock.every(50, renew);
  let answer: string | undefined;
  void Promise.resolve(replica?.execute({ kind: "withhold", span: catalogSpan })).then(
    (response) => (answer = response?.kind),
  );
  expect(await time.run(parts.merges.merge(1))).toMatchObject({ kind: "done" });
  await time.runFor(2_000);
  stopRenewing();
  expect(stores.replica(2)).toBeUndefined();
  expect(answer).toBe("withheld");
});
