import type { AdminClient } from "@holo-fusion/admin-api/client";
import { sampleNowMs } from "@holo-fusion/admin-api/testing/samples";
import { expect, onTestFinished, test, vi } from "vitest";
import type { Change } from "../../cluster/changes.ts";
import type { NodeEvidence } from "../../cluster/evidence.ts";
import { answering, evidence, silent, topology, topologyWithout } from "../../cluster/fixtures.ts";

// The marker package refuses to load outside a server bundle, which a test is not.
vi.mock("server-only", () => ({}));
const { ClusterWatcher } = await import("./cluster-watcher.ts");

/** What a console tells of nodes in its first seconds, an hour after its last run, while node 2 is dead. */
async function toldAfterStart(remembered: NodeEvidence): Promise<readonly string[]> {
  vi.useFakeTimers({ now: sampleNowMs + 3_600_000 });
  onTestFinished(() => void vi.useRealTimers());
  const told: Change[] = [];
  const connect = (target: string) => {
    const known = [answering(1), answering(3)].find(({ address }) => address === target);
    const client = {
      target,
      close: () => undefined,
      within: () => client,
      node: async () => known?.answer ?? Promise.reject(new Error("refused")),
      async *watchTopology() {
        for (;;) {
          yield topologyWithout(2);
          await new Promise((resolve) => void setTimeout(resolve, 500));
        }
      },
    };
    return client as unknown as AdminClient;
  };
  const last = remembered.failures > 0 ? topologyWithout(2) : topology();
  const watcher = new ClusterWatcher({
    addresses: [],
    connect,
    memory: {
      loadEvidence: async () => ({
        evidence: evidence({
          nodes: [answering(1), remembered, answering(3)],
          topology: { topology: last, receivedAtMs: sampleNowMs },
        }),
        savedAtMs: sampleNowMs,
      }),
      saveEvidence: async () => undefined,
      recordChanges: async (changes) => (told.push(...changes), []),
      listChanges: async () => [],
      forgetChangesBefore: async () => undefined,
    },
    measured: () => ({ refusals: [], slowness: [], lockWaiters: 0 }),
    log: (message) => expect.fail(message),
  });
  await watcher.start();
  await vi.advanceTimersByTimeAsync(5_000);
  expect(watcher.current().nodes.map(({ condition }) => condition)).toEqual([
    "ready",
    "down",
    "ready",
  ]);
  await watcher.stop();
  return told.flatMap((change) => ("nodeId" in change ? [change.kind] : []));
}

test("a death that the last run has told is not told again", async () => {
  expect(await toldAfterStart(silent(2))).toEqual([]);
});

test("a node that died while the console was away is down, and never said to answer", async () => {
  expect(await toldAfterStart(answering(2))).toEqual(["nodeDown"]);
});
