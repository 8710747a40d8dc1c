import type { SimTime } from "#runtime/sim/sim-time.ts";
import { beforeEach, expect, test } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";

let client: SqlClient;
let time: SimTime;
let home: Session;

beforeEach(async () => {
  const runtime = simRuntime(1);
  ({ time } = runtime.clock);
  client = await SqlClient.open(new MemoryKv(), runtime);
  home = await client.connect();
});

const connect = (database: string) => client.connect(new Map(), undefined, { database });
const show = async (session: Session, text: string) => showResult(await runText(session, text));

test("each database has names of its own", async () => {
  await runText(home, "CREATE TABLE items (id int PRIMARY KEY); INSERT INTO items VALUES (1)");
  expect(await show(home, "CREATE DATABASE shop")).toBe("CREATE DATABASE");
  const shop = await connect("shop");
  expect(await show(shop, "SELECT * FROM items")).toContain("42P01");
  await runText(shop, "CREATE TABLE items (name text); INSERT INTO items VALUES ('bolt')");
  await runText(shop, "CREATE TYPE colour AS ENUM ('red'); CREATE SEQUENCE numbers");
  await runText(shop, "CREATE SCHEMA stock; CREATE TABLE stock.places (id serial)");
  // The same text, as in a cache of plans for all sessions.
  expect(await show(home, "SELECT * FROM items")).toBe("id\n1\nSELECT 1");
  expect(await show(shop, "SELECT * FROM items")).toBe("name\nbolt\nSELECT 1");
  expect(await show(home, "CREATE TYPE colour AS ENUM ('blue')")).toBe("CREATE TYPE");
  expect(await show(home, "SELECT * FROM shop.public.items")).toContain(
    '0A000 cross-database references are not implemented: "shop.public.items"',
  );
  expect(await show(shop, "SELECT name FROM shop.public.items")).toContain("bolt");
  const names = "SELECT table_catalog, table_name FROM information_schema.tables";
  expect(await show(shop, `${names} WHERE table_schema = 'stock'`)).toContain("shop | places");
  expect(await show(home, "SELECT nspname FROM pg_namespace WHERE nspname = 'stock'")).toContain(
    "SELECT 0",
  );
  expect(await show(shop, "SELECT current_database()")).toContain("shop");
});

test("a database goes with all that is in it, and not under its users", async () => {
  await runText(home, "CREATE DATABASE shop");
  const shop = await connect("shop");
  await runText(
    shop,
    "CREATE TABLE items (id serial PRIMARY KEY); INSERT INTO items DEFAULT VALUES",
  );
  expect(await show(shop, "DROP DATABASE shop")).toContain(
    "55006 cannot drop the currently open database",
  );
  expect(await time.run(show(home, "DROP DATABASE shop"))).toContain(
    '55006 database "shop" is being accessed by other users\n' +
      "detail: There is 1 other session using the database.",
  );
  // A session that is about to end is waited for.
  const dropping = show(home, "DROP DATABASE shop");
  await time.runFor(300);
  await shop.close();
  expect(await time.run(dropping)).toBe("DROP DATABASE");
  await expect(connect("shop")).rejects.toThrow('database "shop" does not exist');
  const hint = 'Connect to "postgres" instead.';
  await expect(connect("template1")).rejects.toMatchObject({ fields: { hint } });
  await runText(home, "CREATE DATABASE shop");
  expect(await show(await connect("shop"), "SELECT * FROM items")).toContain("42P01");
});

test("tools find the database that they connect to for making others", async () => {
  const tool = await connect("postgres");
  expect(await show(tool, "SELECT datname FROM pg_database")).toBe(
    "datname\npostgres\ndatafusion\nSELECT 2",
  );
  await runText(tool, "CREATE TABLE notes (body text); INSERT INTO notes VALUES ('kept')");
  expect(await show(await connect("postgres"), "SELECT * FROM notes")).toContain("kept");
  expect(await show(home, "SELECT * FROM notes")).toContain("42P01");
  expect(await show(home, "CREATE TABLE notes (id int)")).toBe("CREATE TABLE");
  expect(await show(tool, "DROP DATABASE datafusion")).toContain("0A000");
});

test("the first change of a cluster may be one in the other database", async () => {
  const tool = await connect("postgres");
  expect(await show(tool, "DROP SCHEMA public")).toBe("DROP SCHEMA");
  expect(await show(home, "CREATE TABLE notes (id int)")).toBe("CREATE TABLE");
  expect(await show(await connect("postgres"), "CREATE TABLE notes (id int)")).toContain("3F000");
  await tool.close();
});

test.each([
  ["CREATE DATABASE datafusion", '42P04 database "datafusion" already exists'],
  ["CREATE DATABASE template1", '42P04 database "template1" already exists'],
  ["CREATE DATABASE a TEMPLATE b", '3D000 template database "b" does not exist'],
  ["CREATE DATABASE a ENCODING 'LATIN1'", "0A000 a database with ENCODING LATIN1 is not supported"],
  ["CREATE DATABASE a constructor 1", '42601 option "constructor" not recognized'],
  ["CREATE DATABASE a nonsense 1", '42601 option "nonsense" not recognized'],
  ["CREATE DATABASE a OWNER nobody", '42704 role "nobody" does not exist'],
  ["BEGIN; CREATE DATABASE a", "25001 CREATE DATABASE cannot run inside a transaction block"],
  ["DROP DATABASE a", '3D000 database "a" does not exist'],
  ["DROP DATABASE IF EXISTS a", 'NOTICE: 00000 database "a" does not exist, skipping'],
  ["ALTER DATABASE datafusion RENAME TO a", "0A000 current database cannot be renamed"],
])("%s", async (text, answer) => {
  expect(await show(home, text)).toContain(answer);
});

test("options and names can be changed, and are kept to", async () => {
  await runText(
    home,
    "CREATE DATABASE shop WITH TEMPLATE template0 ENCODING 'UTF8' CONNECTION LIMIT 1",
  );
  const shop = await connect("shop");
  await expect(connect("shop")).rejects.toThrow('too many connections for database "shop"');
  await shop.close();
  expect(await show(home, "ALTER DATABASE shop RENAME TO store")).toBe("ALTER DATABASE");
  await runText(home, "ALTER DATABASE store ALLOW_CONNECTIONS false");
  await expect(connect("store")).rejects.toThrow("not currently accepting connections");
  await runText(home, "COMMENT ON DATABASE store IS 'goods'");
  expect(
    await show(home, "SELECT shobj_description(oid, 'pg_database') FROM pg_database"),
  ).toContain("goods");
});

test("locks and channels of one database are not those of another", async () => {
  await runText(home, "CREATE DATABASE shop");
  const shop = await connect("shop");
  const take = "SELECT pg_try_advisory_lock(7)";
  expect(await show(home, take)).toContain("t\n");
  expect(await show(shop, take)).toContain("t\n");
  expect(await show(await connect("shop"), take)).toContain("f\n");
  const listed = "SELECT d.datname FROM pg_locks l JOIN pg_database d ON d.oid = l.database";
  expect(await show(home, `${listed} WHERE locktype = 'advisory' ORDER BY 1`)).toBe(
    "datname\ndatafusion\nshop\nSELECT 2",
  );
  await runText(shop, "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)");
  await runText(shop, "BEGIN; SELECT FROM t FOR UPDATE");
  for (const session of [home, shop]) {
    expect(await show(session, `${listed} WHERE locktype = 'tuple'`)).toBe(
      "datname\nshop\nSELECT 1",
    );
  }
  await runText(shop, "COMMIT");
  await runText(shop, "LISTEN news");
  expect(await show(shop, "SELECT pg_listening_channels()")).toContain("news");
});

test("until an upgrade is finalised there is one database", async () => {
  const old = await SqlClient.open(new MemoryKv(), simRuntime(1), 1, { clusterVersion: 2 });
  const session = await old.connect();
  expect(await show(session, "CREATE DATABASE shop")).toContain("55000");
  const opened = old.connect(new Map(), undefined, { database: "postgres" });
  await expect(opened).rejects.toThrow('database "postgres" does not exist');
});

test.each(["datafusion", "postgres"])(
  "new sessions of %s begin with its settings",
  async (name) => {
    const zoneOf = async (session: Session) =>
      (await show(session, "SHOW timezone")).split("\n")[1];
    const stored = () => show(home, "SELECT unnest(setconfig) FROM pg_db_role_setting");
    await runText(home, "SET app.region = 'north'");
    for (const change of [
      "TIME ZONE 'Asia/Tokyo'",
      'search_path = "A", b',
      "app.region FROM CURRENT",
    ]) {
      expect(await show(home, `ALTER DATABASE ${name} SET ${change}`)).toBe("ALTER DATABASE");
    }
    expect(await stored()).toBe(
      'unnest\nTimeZone=Asia/Tokyo\nsearch_path="A", b\napp.region=north\nSELECT 3',
    );
    expect(await zoneOf(home)).toBe("UTC");
    const session = await connect(name);
    await runText(session, "SET timezone = 'UTC'; RESET ALL");
    expect(await zoneOf(session)).toBe("Asia/Tokyo");
    const own = new Map([["TimeZone", "Europe/Oslo"]]);
    expect(await zoneOf(await client.connect(own, undefined, { database: name }))).toBe(
      "Europe/Oslo",
    );

    await runText(home, `BEGIN; ALTER DATABASE ${name} RESET ALL; ROLLBACK`);
    await runText(home, `ALTER DATABASE ${name} RESET timezone`);
    expect(await zoneOf(await connect(name))).toBe("UTC");
    expect(await stored()).toContain("SELECT 2");
    await runText(home, `ALTER DATABASE ${name} RESET ALL`);
    expect(await stored()).toContain("SELECT 0");
  },
);

test.each([
  ["nowhere SET lock_timeout = 1", "3D000"],
  ["datafusion SET no_such = 1", "42704"],
  ["datafusion SET timezone = 'Atlantis'", "22023"],
  ["datafusion SET server_version = '1'", "55P02"],
])("ALTER DATABASE %s is %s", async (rest, code) => {
  expect(await show(home, `ALTER DATABASE ${rest}`)).toContain(code);
});

test.each(["datafusion", "postgres"])(
  "the template %s passes on its schemas and extensions",
  async (name) => {
    await runText(home, `CREATE DATABASE bare TEMPLATE ${name}`);
    expect(await show(await connect("bare"), "CREATE TABLE t ()")).toBe("CREATE TABLE");
    const maker = await connect(name);
    await runText(maker, "CREATE SCHEMA stock; CREATE EXTENSION citext");
    await maker.close();
    await runText(home, `CREATE DATABASE shop TEMPLATE ${name}`);
    expect(await show(await connect("shop"), "CREATE TABLE stock.t (name citext)")).toBe(
      "CREATE TABLE",
    );
  },
);
