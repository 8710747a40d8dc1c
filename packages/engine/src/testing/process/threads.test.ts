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

  // Each of these arguments takes several messages.
  const numbers = Array.from({ length: 300_000 }, (_, at) => at);
  const text = numbers.join("ä😀");
  const long = await busy.query(
    `SELECT format('%s-%s', $1::text, $2::text) = $1 || '-' || $2 AS texts, convert_from($3, 'UTF8') = $1 AS bytes,
      array_to_string($4::int[], ',') = $2 AS items`,
    [text, numbers.join(), Buffer.from(text), numbers],
  );
  expect(long.rows).toEqual([{ texts: true, bytes: true, items: true }]);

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
