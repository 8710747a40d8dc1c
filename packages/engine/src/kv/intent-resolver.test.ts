import { expect, onTestFinished, test, vi } from "vitest";
import { isDoneWithin, key, put, text, threeRanges } from "#testing/locking-clients.ts";
import { Router } from "./router.ts";

test("a reader whose question comes after a commit's record was removed and its lease has moved goes on", async () => {
  const cluster = await threeRanges(41);
  const { time } = cluster;
  const { runtime, stores, cluster: parts } = cluster.node(1).running;
  const [deciding, asking] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  let pushes = 0;
  const { execute } = Router.prototype as { execute: Router["execute"] };
  const spy = vi.spyOn(Router.prototype, "execute").mockImplementation(async function (
    this: Router,
    ...args
  ) {
    const { kind } = args[1];
    if (kind === "commit" || kind === "end") await deciding.promise;
    if (kind === "push" && ++pushes === 1) await asking.promise;
    return execute.apply(this, args);
  });
  onTestFinished(() => spy.mockRestore());

  // So many writes have intents in all ranges, and an expiration of seconds.
  const many = Object.fromEntries(Array.from({ length: 600 }, (_, at) => [`a${at}`, "1"]));
  const writing = put(cluster.kv(2), { ...many, z: "1" });
  await time.runFor(100);
  const reading = cluster.kv(3).begin().get(key("z"));
  expect(await time.runUntil(() => pushes > 0, 100)).toBe(true);
  deciding.resolve();
  await time.run(Promise.all([writing, runtime.clock.sleep(500)]));
  for (const { rangeId } of stores.replicas) {
    const other = ((cluster.leaseholder(rangeId) ?? 0) % 3) + 1;
    await time.run(parts.replicaOperations.transferLease(rangeId, other));
  }
  asking.resolve();
  expect(await isDoneWithin(cluster, reading, 1_000)).toBe(true);
  expect(text(await reading)).toBe("1");
});
