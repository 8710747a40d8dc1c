import { expect, test, vi } from "vitest";
import { assert } from "#base/assert.ts";
import { indexSpan } from "#base/keys.ts";
import { Transaction } from "#kv/transaction.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { runText, SqlClient } from "#testing/sql-client.ts";

const rowCount = 3_000;

test("a node without replicas reads several ranges at a time, and has their rows in order", async () => {
  const cluster = new SimCluster(12);
  const { time } = cluster;
  await cluster.bootstrap(3);
  const connect = async (nodeId: number) => {
    const session = await (await SqlClient.onNode(cluster, nodeId)).connect();
    return async (text: string) => {
      const { results, error } = await time.run(runText(session, text));
      return error?.code ?? results.at(-1)?.rows[0]?.join(" ");
    };
  };
  const near = await connect(1);
  await near(`CREATE TABLE t (id int PRIMARY KEY, n int)`);
  await near(`INSERT INTO t SELECT g, g FROM generate_series(1, ${rowCount}) g`);
  const { kv, cluster: parts } = cluster.node(1).running;
  const { rows } = await time.run(kv.begin().scan(indexSpan(16_384, 1), { rowsMax: 1_500 }));
  for (const at of [100, 200, 300, 400, 500, 600, 700]) {
    const key = rows[at]?.key;
    assert(key !== undefined, "the table has rows");
    expect((await time.run(parts.splits.splitAt(key))).kind).toBe("done");
  }
  await cluster.start(4);
  const far = await connect(4);

  const reads = { underWay: 0, most: 0 };
  // oxlint-disable-next-line typescript/unbound-method -- It is called with its transaction below.
  const { scan } = Transaction.prototype;
  const spy = vi.spyOn(Transaction.prototype, "scan");
  spy.mockImplementation(function (this: Transaction, span, options) {
    if (span.start[0] !== 2) return scan.call(this, span, options);
    reads.most = Math.max(reads.most, ++reads.underWay);
    return scan.call(this, span, options).finally(() => reads.underWay--);
  });
  const watched = async (run: typeof far, text: string) => {
    reads.most = 0;
    return [await run(text), reads.most > 2 ? "several" : reads.most, reads.underWay];
  };
  try {
    const all = Array.from({ length: rowCount }, (_, at) => at + 1);
    const listed = "SELECT string_agg(n::text, ',') FROM t";
    expect(await watched(far, listed)).toEqual([all.join(), "several", 0]);
    expect(await watched(far, `${listed} WHERE id > 50`)).toEqual([
      all.slice(50).join(),
      "several",
      0,
    ]);
    expect(await watched(near, listed)).toEqual([all.join(), 1, 0]);
    // Who may stop early reads no more than it needs, and an error leaves no read behind.
    expect(await watched(far, "SELECT id FROM t WHERE n = 450 LIMIT 1")).toEqual(["450", 1, 0]);
    expect(await watched(far, "SELECT sum(1 / (n - 150)) FROM t")).toEqual(["22012", "several", 0]);
    expect(await far("BEGIN; DELETE FROM t WHERE id % 2 = 0; SELECT count(*) FROM t")).toBe("1500");
  } finally {
    spy.mockRestore();
  }
});
