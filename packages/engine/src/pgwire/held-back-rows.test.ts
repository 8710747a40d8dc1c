import { serialize } from "pg-protocol";
import { expect, test } from "vitest";
import { exchange, serveEngine } from "#testing/served-engine.ts";

test.each([
  [1_000, { text: "UPDATE 200" }, "201"],
  [10_000, { code: "40001" }, "1"],
])(
  "an UPDATE that returns 200 rows of %i bytes and loses ends with %j",
  async (bytes, end, sum) => {
    const engine = await serveEngine();
    const [client, other] = [await engine.connect(), await engine.connect()];
    await exchange(
      client,
      serialize.query(`CREATE TABLE t (id int PRIMARY KEY, v int);
      INSERT INTO t SELECT g, 0 FROM generate_series(1, 200) g`),
    );
    const update = `UPDATE t SET v = v + 1 RETURNING repeat('x', ${bytes}), (SELECT pg_sleep(10))`;
    const early = await exchange(client, serialize.query(update));
    await exchange(other, serialize.query("UPDATE t SET v = v + 1 WHERE id = 1"));
    await engine.time.runFor(60_000);
    const late = client.take();
    const rows = late.filter(({ name }) => name === "dataRow");
    expect([early, rows.length]).toEqual([[], 200]);
    expect(late.at(-2)).toMatchObject(end);
    expect(await exchange(other, serialize.query("SELECT sum(v) FROM t"))).toContain(
      `dataRow ${sum}`,
    );
  },
);
