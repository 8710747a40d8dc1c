import { createCipheriv, createHash } from "node:crypto";
import { deflateRawSync } from "node:zlib";
import { expect, test } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { runText, showResult, SqlClient } from "#testing/sql-client.ts";

async function connect(kv = new MemoryKv(), nodeId = 1) {
  const session = await (await SqlClient.open(kv, simRuntime(1), nodeId)).connect();
  return async (text: string) => showResult(await runText(session, text));
}

test("what one node creates, another has and can drop", async () => {
  const kv = new MemoryKv();
  const here = await connect(kv, 1);
  const there = await connect(kv, 2);
  const call = "SELECT uuid_nil()";
  expect(await there(call)).toContain("function uuid_nil() does not exist");
  await here('CREATE EXTENSION "uuid-ossp"');
  expect(await there(call)).toContain("00000000-0000-0000-0000-000000000000");
  await there('DROP EXTENSION "uuid-ossp"');
  expect(await here(call)).toContain("function uuid_nil() does not exist");
});

test("a schema keeps its extensions when it gets a comment", async () => {
  const run = await connect();
  await run("CREATE EXTENSION pgcrypto; COMMENT ON SCHEMA public IS 'ours'");
  expect(await run("SELECT extname FROM pg_extension ORDER BY 1")).toContain("pgcrypto");
});

test("what is missing of pgcrypto is named", async () => {
  const run = await connect();
  await run("CREATE EXTENSION pgcrypto");
  expect(await run("SELECT pgp_pub_encrypt('secret', 'key')")).toContain("is not supported");
  expect(await run("SELECT gen_salt('des')")).toContain("gen_salt('des') is not supported");
  expect(await run("SELECT crypt('secret', 'ab')")).toContain("is not supported");
});

test("a password for a salt of MD5 has a limit", async () => {
  const run = await connect();
  await run("CREATE EXTENSION pgcrypto");
  expect(await run("SELECT crypt(repeat('a', 100001), '$1$ab')")).toContain("54000");
});

/** A message under the password "key", whose content is a compressed packet with this body. */
function compressedMessage(body: Uint8Array): string {
  const packet = (tag: number, bytes: Uint8Array) => {
    const head = Buffer.of(0xc0 | tag, 0xff, 0, 0, 0, 0);
    head.writeUInt32BE(bytes.length, 2);
    return Buffer.concat([head, bytes]);
  };
  const checked = Buffer.concat([Buffer.alloc(18), packet(8, body), Buffer.of(0xd3, 20)]);
  const key = createHash("sha1").update("key").digest().subarray(0, 16);
  const cipher = createCipheriv("aes-128-cfb", key, Buffer.alloc(16));
  const plain = Buffer.concat([checked, createHash("sha1").update(checked).digest()]);
  const encrypted = Buffer.concat([Buffer.of(1), cipher.update(plain)]);
  return Buffer.concat([packet(3, Buffer.of(4, 7, 0, 2)), packet(18, encrypted)]).toString("hex");
}

test.each([
  ["54000", () => Buffer.concat([Buffer.of(1), deflateRawSync(Buffer.alloc(17 * 2 ** 20))])],
  ["39000 Wrong key or corrupt data", () => Buffer.of(1, 0xff, 0xff)],
  ["39000 Unsupported compression algorithm", () => Buffer.of(3, 0)],
])("a compressed message that cannot be inflated gets %s", async (answer, bodyOf) => {
  const run = await connect();
  await run("CREATE EXTENSION pgcrypto");
  const message = compressedMessage(bodyOf());
  expect(await run(`SELECT pgp_sym_decrypt('\\x${message}', 'key')`)).toContain(answer);
});

test("passwords are found again by their hashes", async () => {
  const run = await connect();
  await run("CREATE EXTENSION pgcrypto; CREATE TABLE users (name text PRIMARY KEY, hash text)");
  await run(
    "INSERT INTO users SELECT name, crypt(name, gen_salt('bf', 4)) FROM (VALUES ('ä'), ('b')) n (name)",
  );
  const found = (password: string) =>
    run(`SELECT count(*), min(name) FROM users WHERE hash = crypt('${password}', hash)`);
  expect(await found("ä")).toContain("1 | ä");
  expect(await found("x")).toContain("0 |");
});

test("uuids by time have the time and differ", async () => {
  const run = await connect();
  await run('CREATE EXTENSION "uuid-ossp"');
  // 2024-11-23 is 1ef-a92d in units of 100 ns since 1582.
  const all = await run("SELECT uuid_generate_v1() FROM generate_series(1, 100)");
  const found = all.match(/[\da-f]{8}-a92d-11ef-[89ab][\da-f]{3}-[\da-f]{12}/g) ?? [];
  expect(new Set(found).size).toBe(100);
});

test("plpgsql is always there", async () => {
  const run = await connect();
  expect(await run("CREATE EXTENSION IF NOT EXISTS plpgsql")).toContain("CREATE EXTENSION");
  expect(await run("DROP EXTENSION plpgsql")).toContain("required by the database system");
});

test.each([
  "c30d0407030255364191d466da7c6ad23a01abad7c442bad95bb483a52c28b208cb26ad785905c8ace69d1c1d5ebe0ef105b930d3db63236c4e154231473f6131e989c26c61aabf054b199",
  // With AES-256, a key of the message's own, and a password that is only salted.
  "c32d0409010265173e46ae787b36a3aafbfebac49985bfb2ff20fd74914f9e1155d71e7846c94f6d8bc7a5016f8b8cd23a01d2519d7f3471f586e106e15e4e88b1dc3bf86d72a34ea075113a6e64f1bab4c1e77385408801ce9a9d73079958f674204dd4fe42139d0b676d",
])("what PostgreSQL has encrypted is read, and no part of it", async (message) => {
  const run = await connect();
  await run("CREATE EXTENSION pgcrypto");
  const decrypt = (hex: string) => run(`SELECT pgp_sym_decrypt('\\x${hex}', 'key')`);
  expect(await decrypt(message)).toContain("é secret");
  for (let end = 0; end < message.length; end += 2) {
    expect(await decrypt(message.slice(0, end))).toContain("39000 Wrong key or corrupt data");
  }
});

test("definitions name the extension's schema where the search path lacks it, as a dump needs", async () => {
  const run = await connect();
  await run(`CREATE SCHEMA x; CREATE EXTENSION citext SCHEMA x; CREATE EXTENSION pgcrypto SCHEMA x;
    CREATE TABLE t (e x.citext, h bytea DEFAULT x.digest('digest(', 'md5'));
    CREATE INDEX some_rows ON t (h) WHERE e OPERATOR(x.<>) '::citext' AND x.strpos(e, 'a') = 0;
    CREATE VIEW v AS SELECT x.max(e) FROM t WHERE e IN ('a', 'b')`);
  const definitions = `SELECT pg_get_indexdef('public.some_rows'::regclass), pg_get_viewdef('public.v'::regclass),
    pg_get_expr(adbin, adrelid) FROM pg_attrdef`;
  const dumped = await run(`SET search_path = ''; ${definitions}`);
  for (const part of [
    "(e OPERATOR(x.<>) '::citext'::x.citext) AND (x.strpos(e, 'a'::x.citext) = 0)",
    "x.max(t.e)",
    "t.e OPERATOR(x.=) ANY",
    "x.digest('digest('::text, 'md5'::text)",
  ]) {
    expect(dumped).toContain(part);
  }
  expect(await run(`SET search_path = x; ${definitions}`)).not.toMatch(/OPERATOR|\bx\.|pg_citext/);
});
