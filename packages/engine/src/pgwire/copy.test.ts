import { serialize } from "pg-protocol";
import { expect, test } from "vitest";
import type { KnobValues } from "#base/knobs.ts";
import { exchange, serveEngine } from "#testing/served-engine.ts";
import type { WireClient } from "#testing/wire-client.ts";

async function serve(knobs: Partial<KnobValues> = {}) {
  const engine = await serveEngine(knobs);
  const client = await engine.connect();
  await exchange(client, serialize.query("CREATE TABLE t (a int PRIMARY KEY, b text)"));
  return { ...engine, client };
}

function backendKey(client: WireClient): { readonly processId: number; readonly secret: number } {
  for (const message of client.take()) {
    if ("processID" in message && "secretKey" in message) {
      return { processId: Number(message.processID), secret: Number(message.secretKey) };
    }
  }
  throw new Error("the server gave no key to cancel with");
}

const data = (text: string): Buffer => serialize.copyData(Buffer.from(text));

test("lines may come in any pieces; the client is asked for them first", async () => {
  const { client } = await serve();
  expect(await exchange(client, serialize.query("COPY t FROM STDIN"))).toEqual(["copyInResponse"]);
  expect(await exchange(client, data("1\ton"), data("e\n2"), serialize.flush())).toEqual([]);
  expect(await exchange(client, data("\t\\N\n"), serialize.copyDone())).toEqual([
    "commandComplete COPY 2",
    "readyForQuery",
  ]);
  expect(
    await exchange(client, serialize.query("COPY t TO STDOUT; SELECT count(*) FROM t")),
  ).toEqual([
    "copyOutResponse",
    "copyData 1\tone\n",
    "copyData 2\t\\N\n",
    "copyDone",
    "commandComplete COPY 2",
    "rowDescription",
    "dataRow 2",
    "commandComplete SELECT 1",
    "readyForQuery",
  ]);
});

test("what fails takes nothing in, and lines still on their way are dropped", async () => {
  const { client } = await serve();
  const copy = serialize.query("COPY t FROM STDIN");
  expect(await exchange(client, copy, data("1\tx\n"), serialize.copyFail("no more"))).toEqual([
    "copyInResponse",
    "error 57014",
    "readyForQuery",
  ]);
  expect(await exchange(client, copy, data("x\ty\n"))).toEqual([
    "copyInResponse",
    "error 22P02",
    "readyForQuery",
  ]);
  expect(await exchange(client, data("2\tz\n"), serialize.copyDone())).toEqual([]);
  expect(await exchange(client, serialize.query("SELECT count(*) FROM t"))).toContain("dataRow 0");
});

test("the extended protocol passes over a Sync between the lines", async () => {
  const { client } = await serve();
  const start = [
    serialize.parse({ text: "COPY t FROM STDIN (FORMAT csv)" }),
    serialize.bind({}),
    serialize.describe({ type: "P" }),
    serialize.execute({}),
    serialize.sync(),
  ];
  expect(await exchange(client, ...start)).toEqual([
    "parseComplete",
    "bindComplete",
    "noData",
    "copyInResponse",
  ]);
  expect(await exchange(client, data('7,"a,b"\n'), serialize.copyDone(), serialize.sync())).toEqual(
    ["commandComplete COPY 1", "readyForQuery"],
  );
});

test("a client that goes away or is cancelled in the middle leaves no rows and no connection", async () => {
  const { server, client, connect } = await serve();
  const gone = await connect();
  await exchange(gone, serialize.query("COPY t FROM STDIN"), data("1\tx\n"));
  gone.hangUp();
  const cancelled = await connect();
  await exchange(cancelled, serialize.query("COPY t FROM STDIN"), data("2\tx\n"));
  expect(await exchange(cancelled, serialize.query("SELECT 1"))).toEqual(["error 08P01"]);
  const waiting = await connect();
  const key = backendKey(waiting);
  await exchange(waiting, serialize.query("COPY t FROM STDIN"), data("3\tx\n"));
  server.cancel(key.processId, key.secret);
  expect(await exchange(waiting)).toEqual(["error 57014", "readyForQuery"]);
  expect(await exchange(client, serialize.query("SELECT count(*) FROM t"))).toContain("dataRow 0");
  expect(server.connectionCount).toBe(2);
});

test("a load in a block, as pgbench -i makes it, may have more rows than other changes", async () => {
  const { client } = await serve({ transactionRowsMax: 1 });
  const load = [serialize.query("COPY t FROM STDIN"), data("1\ta\n2\tb\n"), serialize.copyDone()];
  expect(await exchange(client, serialize.query("BEGIN"), ...load)).toContain(
    "commandComplete COPY 2",
  );
  expect(await exchange(client, serialize.query("UPDATE t SET b = 'c'"))).toContain("error 54000");
});

test("a deferred foreign key that a line breaks is reported as such", async () => {
  const { client } = await serve();
  await exchange(client, serialize.query("CREATE TABLE c (a int REFERENCES t INITIALLY DEFERRED)"));
  const copy = serialize.query("COPY c FROM STDIN");
  expect((await exchange(client, copy, data("9\n"), serialize.copyDone()))[1]).toMatch(
    /^error 23503/,
  );
});

test("in binary format texts are in the client's encoding, both ways", async () => {
  const { client } = await serve();
  const header = "PGCOPY\n\xff\r\n\0\0\0\0\0\0\0\0\0";
  const row = Buffer.from(`${header}\0\x01\0\0\0\x01\xe9`, "latin1");
  await exchange(client, serialize.query("CREATE TABLE u (b text); SET client_encoding = LATIN1"));
  const copy = serialize.query("COPY u FROM STDIN BINARY");
  await exchange(client, copy, serialize.copyData(row), serialize.copyDone());
  expect(await exchange(client, serialize.query("SELECT ascii(b) FROM u"))).toContain(
    "dataRow 233",
  );
  expect(await exchange(client, serialize.query("COPY u TO STDOUT BINARY"))).toEqual([
    "copyOutResponse",
    `copyData ${row.toString()}`,
    `copyData ${Buffer.of(0xff, 0xff).toString()}`,
    "copyDone",
    "commandComplete COPY 1",
    "readyForQuery",
  ]);
});
