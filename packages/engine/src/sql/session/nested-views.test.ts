import { beforeAll, expect, test } from "vitest";
import { SqlError } from "#base/errors.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { SqlClient, runText } from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";

/** Each look finds it so much later that a turn is due. */
class HastyClock extends SimClock {
  #nowMs = 0;
  onTurn: (() => void) | undefined;

  override monotonicMs(): number {
    return (this.#nowMs += 2);
  }

  override yield(): Promise<void> {
    this.onTurn?.();
    return Promise.resolve();
  }
}

const clock = new HastyClock();
let session: Session;

async function outcomeOf(text: string): Promise<unknown> {
  const { error, results } = await runText(session, text);
  return error?.code ?? results.at(-1)?.rows;
}

beforeAll(async () => {
  session = await (await SqlClient.open(new MemoryKv(), simRuntime(1, { clock }))).connect();
  const views = Array.from(
    { length: 8 },
    (_, at) =>
      `CREATE VIEW v${at + 1} AS SELECT n, r FROM v${at} UNION ALL SELECT n + ${2 ** at}, r FROM v${at}`,
  );
  await outcomeOf(
    `CREATE VIEW v0 AS WITH q AS (SELECT 0 AS n) SELECT n, (SELECT random()) AS r FROM q; ${views.join(";")}`,
  );
});

test("a cancel ends the binding of views that a short text multiplies", async () => {
  // The column is looked for when all views are bound.
  const text = "SELECT missing FROM v8";
  expect(await outcomeOf(text)).toBe("42703");
  clock.onTurn = () => session.cancel(new SqlError("query_canceled", "canceled"));
  expect(await outcomeOf(text)).toBe("57014");
  clock.onTurn = undefined;
});

test("each mention of a view has a query of its own", async () => {
  const text = `WITH q AS (SELECT 1000 AS n) SELECT count(DISTINCT n), count(DISTINCT r), max(n), (SELECT count(*) FROM v6), (TABLE q) FROM v8`;
  expect(await outcomeOf(text)).toEqual([["256", "256", "255", "64", "1000"]]);
});

test("views that were bound by an earlier attempt count towards the limit", async () => {
  const mentions = Array.from({ length: 12 }, () => "TABLE v8");
  expect(await outcomeOf(mentions.join(" UNION ALL "))).toBe("54001");
});
