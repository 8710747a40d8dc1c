import { beforeAll, expect, test } from "vitest";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { callJob } from "#sql/types/call-job.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { SqlClient, runText } from "#testing/sql-client.ts";
import type { Session } from "./protocol.ts";

let session: Session;
let jobCount = 0;

async function rows(text: string): Promise<unknown> {
  jobCount = 0;
  const { results, error } = await runText(session, text);
  return error?.code ?? results.at(-1)?.rows;
}

beforeAll(async () => {
  const runtime = simRuntime(1);
  const onThread: typeof runtime.onThread = (job, request, signal) => {
    if (job === callJob) jobCount++;
    return runtime.onThread(job, request, signal);
  };
  session = await (await SqlClient.open(new MemoryKv(), { ...runtime, onThread })).connect();
  const made = await rows(`
    CREATE EXTENSION hstore;
    CREATE TABLE t (id int PRIMARY KEY, keys text[], wide jsonb, list jsonb, deep jsonb, store hstore);
    INSERT INTO t (id, keys, wide, list)
      SELECT 1, array_agg('k' || g), jsonb_object_agg('k' || g, g), jsonb_agg(g) FROM generate_series(1, 21000) g;
    UPDATE t SET deep = jsonb_build_object('n', 1, 'wide', wide), store = hstore(keys, keys);
    SELECT count(*) FROM t`);
  expect(made).toEqual([["1"]]);
});

test.each([
  [`(wide || '{"k7": 0}') ->> 'k7'`, "0"],
  ["(wide - 'k7') ?| '{k7}'", "f"],
  ["wide - keys", "{}"],
  ["jsonb_set(deep, '{wide,k7}', '0') #>> '{wide,k7}'", "0"],
  ["deep #- '{wide,k7}' #>> '{wide,k7}'", null],
  ["list @> list", "t"],
  ["list @> '[21000, 20999, 0]'", "f"],
  ["wide <@ (deep -> 'wide')", "t"],
  ["wide @> ANY (ARRAY['[]', wide])", "t"],
  ["to_jsonb(keys) ?& keys", "t"],
  ["list @? '$[*] ? (@ < 0)'", "f"],
  ["jsonb_path_query(list, '$[*] ? (@ > 20999)')", "21000"],
  ["jsonb_object(keys, keys) ->> 'k7'", "k7"],
  ["hstore(keys) -> 'k7'", "k8"],
  ["(store || 'k7=>0') -> 'k7'", "0"],
  ["slice(store, '{k7}')", '"k7"=>"k7"'],
  ["cardinality(%% store)", "42000"],
])("a call that works on many parts goes to a thread: %s", async (value, expected) => {
  expect(await rows(`SELECT ${value} FROM t`)).toEqual([[expected]]);
  expect(jobCount).toBeGreaterThan(0);
});

test("its error comes back from there", async () => {
  expect(await rows("SELECT jsonb_insert(wide, '{k7}', '0') FROM t")).toBe("22023");
  expect(jobCount).toBe(1);
});

test.each([
  [`(deep || '{"n": 2}') ->> 'n'`, "2"],
  ["jsonb_set(deep, '{n}', '2') ->> 'n'", "2"],
  ["deep - 'wide'", '{"n": 1}'],
  [`wide @> '{"k7": 7}'`, "t"],
  ["wide ?& '{k7,NULL,k8}'", "t"],
  ["wide ?| keys", "t"],
  [`'{"k7": 1, "n": 1}'::jsonb - keys`, '{"n": 1}'],
  ["deep #> keys", null],
  ["deep @? '$.wide.k7'", "t"],
  ["store @> 'k7=>k7'", "t"],
  ["'k7=>1, n=>1'::hstore - keys", '"n"=>"1"'],
  ["keys @> '{k7}'", "t"],
])("one that comes to few of them is not copied there: %s", async (value, expected) => {
  expect(await rows(`SELECT ${value} FROM t`)).toEqual([[expected]]);
  expect(jobCount).toBe(0);
});

test.each([
  ["store::text", '"k1"=>"k1"'],
  ["format('%s', store)", '"k1"=>"k1"'],
  ["ROW(store)::text", '("""k1""=>""k1""'],
  ["ARRAY[store]::text", '{"\\"k1\\"=>\\"k1\\"'],
  ["(ARRAY[store]::text::hstore[] = ARRAY[store])::text", "true"],
  ["to_json(ROW(store))::text", '{"f1":{"k1": "k1"'],
])("a large hstore is written as a small one is: %s", async (value, start) => {
  expect(await rows(`SELECT left(${value}, ${start.length}) FROM t`)).toEqual([[start]]);
});

test.each([
  [
    "(array_fill('glad'::mood, '{70000}', '{0}') || '{NULL,sad}')::text[]",
    "[69999:]",
    "{glad,NULL,sad}",
  ],
  ["array_fill('sad'::text, '{2,35000}')::mood[]", "[2:][34999:]", "{{sad,sad}}"],
  ["array_fill('t'::regclass, '{70000}')::text[]", "[70000]", "t"],
  ["(array_fill('sad'::text, '{70000}') || 'cross'::text)::mood[]", "[1]", undefined],
])("a cast that needs the catalog is made in steps: %s", async (cast, subscript, expected) => {
  await rows("DROP TYPE IF EXISTS mood; CREATE TYPE mood AS ENUM ('sad', 'glad')");
  const outcome = await rows(`SELECT (${cast})${subscript}`);
  expect([outcome, jobCount]).toEqual([expected === undefined ? "22P02" : [[expected]], 0]);
});
