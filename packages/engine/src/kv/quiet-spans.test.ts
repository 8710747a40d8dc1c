import { expect, test } from "vitest";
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
