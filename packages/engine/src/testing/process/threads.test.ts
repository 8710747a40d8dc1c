import { expect, onTestFinished, test } from "vitest";
import { RealCluster } from "./real-cluster.ts";

// A node whose threads do not start makes all calls itself, with the same results. Only others can tell.

test("the built node answers others while a thread works for a statement, and a cancel ends that", async () => {
  const cluster = await RealCluster.start(28_200);
  onTestFinished(() => cluster.stop());
  const [busy, other] = [await cluster.connect(1), await cluster.connect(1)];
  const nulls = Array.from({ length: 10_000 }, (_, at) => `NULL::int + ${at}`).join();
  const { rows } = await busy.query(
    `SELECT coalesce(${nulls}, regexp_count(repeat('ab ', 100000), '[ab]')) AS count`,
  );
  expect(rows).toEqual([{ count: 200_000 }]);

  let outcome: string | undefined;
  void busy.query("SELECT regexp_count(repeat('ab ', 20000000), '(a|b)+ c')").then(
    () => (outcome = "ended"),
    (error: Error & { code?: string }) => (outcome = error.code),
  );
  while (outcome === undefined) {
    await other.query(`SELECT pg_cancel_backend(pid) FROM pg_stat_activity
      WHERE wait_event_type = 'Timeout' AND query LIKE 'SELECT regexp_count%'`);
  }
  expect(outcome).toBe("57014");
  await Promise.all([busy.end(), other.end()]);
});
