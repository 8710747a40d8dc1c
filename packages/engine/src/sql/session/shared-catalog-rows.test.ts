import { expect, test } from "vitest";
import type { Session } from "#sql/session/protocol.ts";
import { SqlClient, runText } from "#testing/sql-client.ts";

/** The default of the column `id` as the session sees it, after these statements. */
async function defaultOfId(session: Session, before = ""): Promise<unknown> {
  if (before !== "") expect((await runText(session, before)).error).toBeUndefined();
  const { results } = await runText(
    session,
    "SELECT column_default FROM information_schema.columns WHERE table_name LIKE 'item_'",
  );
  return results[0]?.rows[0]?.[0];
}

test("rows that statements share follow the search path, temporary tables and changes of the schema", async () => {
  const client = await SqlClient.inMemory();
  const [one, other] = [await client.connect(), await client.connect()];
  const [short, long] = ["items_id_seq", "public.items_id_seq"].map(
    (name) => `nextval('${name}'::regclass)`,
  );
  expect(await defaultOfId(one, "CREATE TABLE items (id serial)")).toBe(short);
  expect(await defaultOfId(one, "SET search_path = ''")).toBe(long);
  expect(await defaultOfId(one, "RESET search_path")).toBe(short);
  expect(await defaultOfId(other, "CREATE TEMP TABLE items_id_seq ()")).toBe(long);
  expect(await defaultOfId(one)).toBe(short);
  expect(await defaultOfId(one, "ALTER TABLE items ALTER id SET DEFAULT 7")).toBe("7");
  const interval = "DROP TABLE items; CREATE TABLE items (id interval DEFAULT 'P1D')";
  expect(await defaultOfId(one, interval)).toBe("'1 day'::interval");
  expect(await defaultOfId(one, "SET intervalstyle = iso_8601")).toBe("'P1D'::interval");
});
