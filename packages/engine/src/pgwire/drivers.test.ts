import { serialize } from "pg-protocol";
import { expect, test } from "vitest";
import { oids } from "#sql/types/builtin-types.ts";
import { exchange, serveEngine } from "#testing/served-engine.ts";

/** What drivers rely on beyond the words of the protocol: each of these is how one of them works. */

const run = (name: string, values: string[] = []): Buffer[] => [
  serialize.bind({ statement: name, values }),
  serialize.execute({}),
  serialize.sync(),
];

test("a statement whose result has changed fails at Bind, by a name that drivers know", async () => {
  const { connect } = await serveEngine();
  const client = await connect();
  const other = await connect();
  await exchange(client, serialize.query("CREATE TABLE led (id text PRIMARY KEY, x int)"));
  await exchange(
    client,
    serialize.parse({ name: "all", text: "SELECT * FROM led" }),
    serialize.parse({ name: "count", text: "SELECT count(*) FROM led" }),
    serialize.sync(),
  );
  await exchange(other, serialize.query("ALTER TABLE led ADD COLUMN y int"));
  const changed = "error 0A000 RevalidateCachedQuery";
  expect(await exchange(client, ...run("all"))).toEqual([changed, "readyForQuery"]);
  expect(await exchange(client, serialize.query("BEGIN"), ...run("all"))).toEqual([
    "commandComplete BEGIN",
    "readyForQuery",
    changed,
    "readyForQuery",
  ]);
  await exchange(client, serialize.query("ROLLBACK"));
  const counted = ["bindComplete", "dataRow 0", "commandComplete SELECT 1", "readyForQuery"];
  expect(await exchange(client, ...run("count"))).toEqual(counted);
  await exchange(other, serialize.query("DROP TABLE led"));
  expect(await exchange(client, ...run("count"))).toEqual([
    "error 42P01 parserOpenTable",
    "readyForQuery",
  ]);
  expect(await exchange(client, ...run("gone"))).toEqual([
    "error 26000 FetchPreparedStatement",
    "readyForQuery",
  ]);
});

test("an error in what needs no rows comes at Bind, others when the statement runs", async () => {
  const { connect } = await serveEngine();
  const client = await connect();
  await exchange(
    client,
    serialize.parse({ name: "ratio", text: "SELECT 1 / $1::int" }),
    serialize.sync(),
  );
  expect(await exchange(client, ...run("ratio", ["0"]))).toEqual(["error 22012", "readyForQuery"]);
  await exchange(
    client,
    serialize.parse({ name: "ratios", text: "SELECT 1 / g FROM generate_series($1::int, 1) g" }),
    serialize.sync(),
  );
  expect(await exchange(client, ...run("ratios", ["0"]))).toEqual([
    "bindComplete",
    "error 22012",
    "readyForQuery",
  ]);
});

test("notices come before the tag of their statement, and only those that were asked for", async () => {
  const { connect } = await serveEngine();
  const client = await connect();
  const drop = serialize.query("DROP TABLE IF EXISTS never");
  const dropped = ["commandComplete DROP TABLE", "readyForQuery"];
  expect(await exchange(client, drop)).toEqual(["notice 00000", ...dropped]);
  await exchange(client, serialize.query("SET client_min_messages = warning"));
  expect(await exchange(client, drop)).toEqual(dropped);
});

test("a start-up packet may say what others leave out, and settings that only the application knows", async () => {
  const { connect } = await serveEngine();
  const client = await connect({
    database: "",
    replication: "false",
    options: "-c app.tenant=7 -c tcp_keepalives_idle=30",
  });
  expect(client.keepAliveMs).toBe(30_000);
  const show = serialize.query("SHOW app.tenant");
  expect(await exchange(client, show)).toContain("dataRow 7");
  await exchange(client, serialize.query("SET app.tenant = 8"));
  expect(await exchange(client, show)).toContain("dataRow 8");
  await exchange(client, serialize.query("RESET app.tenant"));
  expect(await exchange(client, show)).toContain("dataRow 7");
  const replica = await connect({ replication: "database" });
  expect(replica.take()).toMatchObject([{ name: "error", code: "0A000" }]);
});

test("a client of another encoding reads and writes its own letters", async () => {
  const { connect } = await serveEngine();
  const client = await connect();
  await exchange(client, serialize.query("SET client_encoding = 'WIN1252'"));
  const latin = (text: string): Buffer => {
    const message = Buffer.from(`Q\0\0\0\0${text}\0`, "latin1");
    message.writeUInt32BE(message.length - 1, 1);
    return message;
  };
  await exchange(client, latin("CREATE TABLE t (name text); INSERT INTO t VALUES ('M\xfcller')"));
  await exchange(
    client,
    latin("COPY t FROM STDIN"),
    serialize.copyData(Buffer.from("\x80\n", "latin1")),
    serialize.copyDone(),
  );
  const rows = latin("SELECT name, octet_length(name) FROM t ORDER BY name");
  client.writes.length = 0;
  await client.send(rows);
  const answer = Buffer.concat(client.writes).toString("latin1");
  expect(answer).toContain("M\xfcller");
  expect(answer).toContain("\x80");
  const insert = [
    serialize.parse({ text: "INSERT INTO t VALUES ($1)" }),
    serialize.bind({ values: [Buffer.from("\xe9", "latin1")] }),
    serialize.execute({}),
    serialize.sync(),
  ];
  await exchange(client, ...insert);
  const other = await connect();
  expect(await exchange(other, serialize.query("SELECT name FROM t ORDER BY name"))).toEqual([
    "rowDescription",
    "dataRow Müller",
    "dataRow é",
    "dataRow €",
    "commandComplete SELECT 3",
    "readyForQuery",
  ]);
  const greek = serialize.query("SET client_encoding = 'LATIN1'; SELECT chr(945)");
  expect(await exchange(other, greek)).toContain("error 22P05");
});

test("a parameter that ends inside a character is refused, and not stored without it", async () => {
  const { connect } = await serveEngine();
  const client = await connect();
  await exchange(client, serialize.query("SET client_encoding = 'SJIS'; CREATE TABLE t (v text)"));
  const insert = [
    serialize.parse({ text: "INSERT INTO t VALUES ($1)" }),
    serialize.bind({ values: [Buffer.from("93fa96", "hex")] }),
    serialize.execute({}),
    serialize.sync(),
  ];
  expect(await exchange(client, ...insert)).toContain("error 22021");
  expect(await exchange(client, serialize.query("SELECT count(*) FROM t"))).toContain("dataRow 0");
});

test("SET LOCAL lasts until Sync, though there is no block", async () => {
  const { connect } = await serveEngine();
  const client = await connect();
  const execute = (text: string): Buffer[] => [
    serialize.parse({ text }),
    serialize.bind({}),
    serialize.execute({}),
  ];
  const show = execute("SHOW lock_timeout");
  const set = execute("SET LOCAL lock_timeout = '5s'");
  expect(await exchange(client, ...set, ...show, serialize.sync())).toContain("dataRow 5s");
  expect(await exchange(client, ...show, serialize.sync())).toContain("dataRow 0");
});

test.each([
  ["SELECT 1", "5s"],
  ["SELECT 1 / 0", "0"],
  ["SELEC", "0"],
  ["SELECT $1::int", "0"],
  ["SELECT 1; SELECT $1::int", "0"],
  ["INSERT INTO once VALUES (1), (1)", "0"],
  ["INSERT INTO once VALUES (1), (1); SELECT 1", "0"],
  ["COMMIT; SELECT 1 / 0", "5s"],
  ["ROLLBACK", "0"],
  ["BEGIN; ROLLBACK", "0"],
  ["BEGIN; COMMIT; SELECT 1 / 0", "5s"],
])("SET goes with its batch: before %s it leaves %s", async (rest, left) => {
  const client = await (await serveEngine()).connect();
  await exchange(client, serialize.query("CREATE TABLE once (n int UNIQUE INITIALLY DEFERRED)"));
  const batch = ["SET lock_timeout = '5s'", ...rest.split("; ")].flatMap((text) => [
    serialize.parse({ text }),
    serialize.bind({}),
    serialize.execute({}),
  ]);
  await exchange(client, ...batch, serialize.sync());
  // An error after Sync undoes nothing more.
  await exchange(client, serialize.query("SELECT 1 / 0"));
  expect(await exchange(client, serialize.query("SHOW lock_timeout"))).toContain(`dataRow ${left}`);
});

test.each(["text", "binary"] as const)(
  "a prepared statement gives and takes values of an enum as they are called now, in %s",
  async (format) => {
    const { connect } = await serveEngine();
    const client = await connect();
    const other = await connect();
    await exchange(client, serialize.query("CREATE TYPE mood AS ENUM ('sad', 'ok')"));
    await exchange(client, serialize.query("CREATE TABLE felt (m mood)"));
    await exchange(client, serialize.query("INSERT INTO felt VALUES ('ok')"));
    await exchange(
      client,
      serialize.parse({ name: "find", text: "SELECT m FROM felt WHERE m = $1" }),
      serialize.sync(),
    );
    const find = (label: string): Promise<string[]> =>
      exchange(
        client,
        serialize.bind({ statement: "find", values: [label], binary: format === "binary" }),
        serialize.execute({}),
        serialize.sync(),
      );
    expect(await find("ok")).toContain("dataRow ok");
    await exchange(other, serialize.query("ALTER TYPE mood RENAME VALUE 'ok' TO 'fine'"));
    expect(await find("fine")).toContain("dataRow fine");
    expect(await find("ok")).toEqual(["error 22P02", "readyForQuery"]);
  },
);

test("a setting that ends with its batch is reported again before ReadyForQuery", async () => {
  const client = await (await serveEngine()).connect();
  const parse = serialize.parse({ text: "SET LOCAL TimeZone = 'Asia/Tokyo'" });
  const answers = await exchange(client, parse, ...run(""));
  expect(answers.filter((answer) => answer.startsWith("parameterStatus"))).toHaveLength(2);
});

test("FETCH from a binary cursor gives binary values", async () => {
  const client = await (await serveEngine()).connect();
  const text = "DECLARE c BINARY CURSOR FOR SELECT x'61626364'::int; FETCH c";
  expect(await exchange(client, serialize.query(text))).toContain("dataRow abcd");
  await client.send(serialize.query("DECLARE c BINARY CURSOR FOR SELECT 1, 2; FETCH c"));
  expect(client.take().find(({ name }) => name === "rowDescription")).toMatchObject({
    fields: [{ format: "binary" }, { format: "binary" }],
  });
});

/** Two clients and a table. Each sends its messages in one piece, texts as simple queries. */
async function twoClients() {
  const { connect, time } = await serveEngine();
  const open = async () => {
    const client = await connect();
    const send = (...messages: readonly (string | Buffer)[]) => {
      const all = messages.map((one) => (typeof one === "string" ? serialize.query(one) : one));
      return exchange(client, Buffer.concat(all));
    };
    return Object.assign(send, { client });
  };
  const [a, b] = [await open(), await open()];
  await a("CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0), (2, 0)");
  return { a, b, time };
}

const unsynced = (text: string, values: string[] = [], rows = 0): Buffer =>
  Buffer.concat([
    serialize.parse({ text }),
    serialize.bind({ values }),
    serialize.execute({ rows }),
  ]);

const lockAll = "SELECT FROM t FOR UPDATE NOWAIT";

test("a batch with a value that Bind refuses commits nothing", async () => {
  const { a, b } = await twoClients();
  expect(await a(unsynced("INSERT INTO t VALUES ($1)", ["3"]), ...run("", ["x"]))).toContain(
    "error 22P02",
  );
  expect(await b("SELECT count(*) FROM t")).toContain("dataRow 2");
});

test("a block that fails at Bind gives up its locks", async () => {
  const { a, b } = await twoClients();
  await a("BEGIN; UPDATE t SET n = 1; SELECT pg_advisory_xact_lock(1)");
  await a(unsynced("SELECT $1::int", ["x"]), serialize.sync());
  expect(await b(`${lockAll}; SELECT pg_try_advisory_lock(1)`)).toContain("dataRow t");
});

test.each(["DELETE FROM t WHERE id = 0", ""])(
  "a text commits a batch without Sync: %j",
  async (text) => {
    const { a, b } = await twoClients();
    await a(unsynced("INSERT INTO t VALUES (3)"), serialize.flush(), text);
    expect(await b("SELECT count(*) FROM t")).toContain("dataRow 3");
  },
);

test("FETCH ALL sends its first rows before it has the last", async () => {
  const { a } = await twoClients();
  await a("BEGIN; DECLARE c CURSOR FOR SELECT 1 / (1500 - g) FROM generate_series(1, 1500) g");
  expect((await a("FETCH ALL c")).slice(-3)).toEqual(["dataRow 1", "error 22012", "readyForQuery"]);
});

test("a cursor over one row has it once after going back", async () => {
  const { a } = await twoClients();
  await a("BEGIN; DECLARE c CURSOR FOR SELECT * FROM t WHERE id = 1; FETCH c; FETCH FIRST c");
  expect(await a("FETCH ALL c")).toContain("commandComplete FETCH 0");
});

test("a held cursor has the settings of its transaction", async () => {
  const { a } = await twoClients();
  await a("BEGIN; SET LOCAL app.tenant = '0'");
  await a(`DECLARE c CURSOR WITH HOLD FOR
    SELECT FROM generate_series(1, 3000) g WHERE (g % 2)::text = current_setting('app.tenant')`);
  expect(await a("COMMIT", "MOVE ALL c")).toContain("commandComplete MOVE 1500");
});

test("a held cursor keeps no locks", async () => {
  const { a, b } = await twoClients();
  await a(`BEGIN; ${lockAll}; DECLARE c CURSOR WITH HOLD FOR SELECT 1; COMMIT`);
  expect(await b(lockAll)).toContain("commandComplete SELECT 2");
});

test("nor does a commit that is cancelled while the cursor reads its rest", async () => {
  const { a, b, time } = await twoClients();
  await a(
    `BEGIN; UPDATE t SET n = 1; SET LOCAL statement_timeout = 100;
    DECLARE c CURSOR WITH HOLD FOR SELECT 'a' UNION ALL SELECT pg_sleep(9)::text`,
    "COMMIT",
  );
  await time.runFor(200);
  expect(await b(lockAll)).toContain("commandComplete SELECT 2");
  expect(await a("FETCH c")).toContain("error 34000");
});

test("'now' as a parameter is the time of Bind", async () => {
  const { a, time } = await twoClients();
  await a(serialize.parse({ text: "SELECT now() - $1::timestamptz < '1s'" }), serialize.sync());
  await time.runFor(5_000);
  expect(await a(...run("", ["now"]))).toContain("dataRow t");
});

test("a parameter may name a table that is newer than the last statement", async () => {
  const { a, b } = await twoClients();
  await a("BEGIN ISOLATION LEVEL READ COMMITTED; TABLE t");
  await a(serialize.parse({ text: "SELECT $1::regclass::text" }), serialize.sync());
  await b("CREATE TABLE u ()");
  expect(await a(...run("", ["u"]))).toContain("dataRow u");
});

test("a cancel does not reach the next text", async () => {
  const { a, time } = await twoClients();
  await a("BEGIN; SET LOCAL statement_timeout = 100; SELECT pg_sleep(9)");
  await time.runFor(200);
  expect(await a("ROLLBACK; BEGIN")).toContain("commandComplete BEGIN");
  await a("SELECT pg_cancel_backend(pg_backend_pid())");
  expect(await a("TABLE t")).not.toContain("error 57014");
});

test.each([
  ["", ["commandComplete"]],
  ["RETURNING n", ["dataRow", "portalSuspended"]],
])("Execute with a limit is run again after a conflict: %j", async (returning, names) => {
  const { a, b, time } = await twoClients();
  const update = "UPDATE t SET n = n + 1 WHERE n >= 0";
  await b(`BEGIN; ${update}`);
  await a(unsynced(`${update} ${returning}`, [], 1), serialize.sync());
  await b("COMMIT");
  await time.runFor(1_000);
  expect(a.client.takeNames()).toEqual([
    "parseComplete",
    "bindComplete",
    ...names,
    "readyForQuery",
  ]);
  expect(await b("SELECT sum(n) FROM t")).toContain("dataRow 4");
});

test.each([
  ["DECLARE c CURSOR FOR", "FETCH c", "CLOSE c"],
  ["PREPARE c AS", "EXECUTE c", "DEALLOCATE c"],
])("a prepared statement has the columns of the latest %s", async (make, text, drop) => {
  const { a } = await twoClients();
  await a(`BEGIN; ${make} SELECT 1`, serialize.parse({ name: "f", text }), serialize.sync());
  await a(`${drop}; ${make} SELECT date '2020-01-01'`);
  expect(await a(...run("f"))).toContain("dataRow 2020-01-01");
});

test("a listener hears after a Flush, and each Sync is answered", async () => {
  const { a, b } = await twoClients();
  await a("LISTEN x", serialize.flush());
  await b("NOTIFY x");
  expect.soft(a.client.takeNames()).toEqual(["notification"]);
  await a("BEGIN", serialize.parse({ text: "SELECT 1 / 0" }), serialize.sync());
  const answer = await a(
    serialize.bind({}),
    serialize.sync(),
    serialize.execute({}),
    serialize.sync(),
  );
  expect(answer.filter((name) => name === "readyForQuery")).toHaveLength(2);
});

test("a declared type that does not exist here, or is a domain, is refused by Parse", async () => {
  const client = await (await serveEngine()).connect();
  const multirangeOid = 4_451;
  const making = serialize.query("CREATE DOMAIN amount AS int; SELECT 'amount'::regtype::oid");
  const domainOid = Number(/dataRow (\d+)/.exec((await exchange(client, making)).join())?.[1]);
  for (const [text, oid] of [
    ["SELECT $1", multirangeOid],
    ["SET application_name = 'x'", multirangeOid],
    ["SELECT $1", domainOid],
  ] as const) {
    const parse = serialize.parse({ text, types: [oid] });
    expect(await exchange(client, parse, serialize.sync())).toEqual([
      "error 0A000",
      "readyForQuery",
    ]);
  }
});

test("the rows before one that fails are sent, and a cursor may stop there", async () => {
  const client = await (await serveEngine()).connect();
  const query = "SELECT 6 / (3 - n) FROM generate_series(1, 9) n";
  const send = async (text: string) => (await exchange(client, serialize.query(text))).slice(0, -1);
  expect(await send(query)).toEqual(["rowDescription", "dataRow 3", "dataRow 6", "error 22012"]);
  expect(await send(`COPY (${query}) TO STDOUT`)).toContain("copyOutResponse");
  await send(`BEGIN; DECLARE c CURSOR FOR ${query}`);
  expect(await send("FETCH 2 c")).toContain("commandComplete FETCH 2");
  expect(await send("FETCH 1 c")).toContain("error 22012");
});

test("the texts in binary values are in the client's encoding, at any depth", async () => {
  const client = await (await serveEngine()).connect();
  const setup = `SET client_encoding = LATIN1; CREATE EXTENSION hstore; CREATE DOMAIN word AS text; CREATE TYPE pair AS (n int, w word, l text[]);
    CREATE TABLE t (a text[], j jsonb, p pair[], h hstore)`;
  await exchange(client, serialize.query(setup));
  const int32s = (...numbers: number[]) => Buffer.from(Int32Array.from(numbers).buffer).swap32();
  const sized = (...parts: Buffer[]) =>
    Buffer.concat([int32s(Buffer.concat(parts).length), ...parts]);
  const word = Buffer.from("süß", "latin1");
  const list = Buffer.concat([int32s(1, 1, oids.text, 2, 1), sized(word), int32s(-1)]);
  const pair = [
    int32s(3, oids.int4, 4, 252, oids.text),
    sized(word),
    int32s(oids.textArray),
    sized(list),
  ];
  const values = [
    list,
    Buffer.from('\u0001"süß"', "latin1"),
    Buffer.concat([int32s(1, 0, 99_999, 1, 1), sized(...pair)]),
    Buffer.concat([int32s(1), sized(word), int32s(-1)]),
  ];
  const insert = serialize.parse({ text: "INSERT INTO t VALUES ($1, $2, $3, $4)" });
  await exchange(
    client,
    insert,
    serialize.bind({ values }),
    serialize.execute({}),
    serialize.sync(),
  );
  const lengths =
    "length(a[1]), length(j #>> '{}'), length(p[1].w || p[1].l[1]), p[1].n, length((akeys(h))[1])";
  expect(await exchange(client, serialize.query(`SELECT ${lengths} FROM t`))).toContain(
    "dataRow 3 3 6 252 3",
  );

  await client.send(
    serialize.query("COPY (SELECT a, j, p[1].l, h, row(a[1]) FROM t) TO STDOUT BINARY"),
  );
  const sent = Buffer.concat(
    client.take().flatMap((one) => ("chunk" in one ? [one.chunk as Buffer] : [])),
  );
  const fields = [
    values[0],
    values[1],
    list,
    values[3],
    Buffer.concat([int32s(1, oids.text), sized(word)]),
  ];
  expect(sent.toString("hex")).toContain(
    Buffer.concat(fields.map((field = word) => sized(field))).toString("hex"),
  );
});

test("a binary array in another encoding is refused if it is cut short, or has a letter that the client lacks", async () => {
  const client = await (await serveEngine()).connect();
  await exchange(client, serialize.query("SET client_encoding = LATIN1"));
  const head = Int32Array.of(1, 0, oids.text, 1, 1, 5);
  const cut = Buffer.concat([Buffer.from(head.buffer).swap32(), Buffer.from("sü", "latin1")]);
  const parse = serialize.parse({ text: "SELECT $1::text[]" });
  const answer = await exchange(client, parse, serialize.bind({ values: [cut] }), serialize.sync());
  expect(answer.filter((line) => line.startsWith("error"))).toEqual([
    expect.stringMatching(/^error (08P01|22P03)$/),
  ]);
  const greek = serialize.query("COPY (SELECT ARRAY[chr(945)]) TO STDOUT BINARY");
  expect(await exchange(client, greek)).toContain("error 22P05");
});
