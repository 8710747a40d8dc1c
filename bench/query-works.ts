import { timed } from "./observe.ts";
import { inSession } from "./pgbench-workloads.ts";
import { median } from "./statistics.ts";
import type { Target } from "./targets.ts";

const buyers = 20_000;
const purchases = 200_000;

/** Work on many purchases that is more than a filter or an aggregate over all of a column. The last is a page of 200 buyers, as PostgREST or Drizzle ask for it. */
const queries = {
  "a member of a jsonb in a filter": "SELECT count(*) FROM purchases WHERE doc ->> 'size' = 'v3'",
  "a jsonb that contains another": `SELECT count(*) FROM purchases WHERE doc @> '{"k": 5}'`,
  "the items of an array in each row":
    "SELECT tag, count(*) FROM purchases, unnest(tags) tag GROUP BY tag",
  "ORDER BY a text": `SELECT id FROM purchases ORDER BY note COLLATE "C" OFFSET ${purchases - 1}`,
  "ORDER BY a numeric": `SELECT id FROM purchases ORDER BY amount, id OFFSET ${purchases - 1}`,
  "a running sum": "SELECT max(s) FROM (SELECT sum(amount) OVER (ORDER BY id) s FROM purchases) p",
  "md5 of each row": "SELECT max(md5(note)) FROM purchases",
  "a join on a uuid": "SELECT count(*) FROM purchases a JOIN purchases b USING (token)",
  "a jsonb of each row":
    "SELECT max(length(jsonb_build_object('note', note, 'id', id, 'at', at)::text)) FROM purchases",
  "a sum behind an INSERT of its block": `BEGIN; INSERT INTO purchases (id) VALUES (${purchases + 1});
    SELECT sum(amount) FROM purchases; ROLLBACK`,
  "a sum over 20,000 primary keys":
    "SELECT sum(amount) FROM purchases WHERE id BETWEEN 90001 AND 110000",
  "a count of 50,000 index entries":
    "SELECT count(*) FROM purchases WHERE buyer BETWEEN 1001 AND 6000",
  "the latest purchase of 2,000 buyers": `SELECT count(p.id) FROM buyers b, LATERAL (
      SELECT id FROM purchases WHERE buyer = b.id ORDER BY at DESC LIMIT 1
    ) p WHERE b.id <= 2000`,
  "a page with the number of all rows":
    "SELECT id, note, count(*) OVER () FROM purchases ORDER BY id DESC LIMIT 20",
  "a page whose rows lie at the far end of its index":
    "SELECT note FROM purchases WHERE id * 791 % 20000 < 2000 ORDER BY buyer DESC LIMIT 20",
  "buyers with five purchases each, as JSON": `SELECT json_agg(page) FROM (
      SELECT *, (SELECT json_agg(p) FROM (
        SELECT id, amount, at FROM purchases WHERE buyer = b.id ORDER BY id LIMIT 5
      ) p) AS purchases FROM buyers b ORDER BY id LIMIT 200
    ) page`,
};

/** In the order of the figures of `queriesMs`. */
export const queryNames = Object.keys(queries);

export async function seedPurchases(target: Target): Promise<void> {
  await inSession(target, async (client) => {
    for (const text of [
      "CREATE TABLE buyers (id int PRIMARY KEY, name text)",
      `CREATE TABLE purchases (id bigint PRIMARY KEY, buyer int, amount numeric(12, 2), at timestamptz, note text,
        doc jsonb, tags text[], token uuid)`,
      "CREATE INDEX ON purchases (buyer)",
      `INSERT INTO buyers SELECT g, 'buyer ' || g FROM generate_series(1, ${buyers}) g`,
      `INSERT INTO purchases SELECT g, g * 791 % ${buyers} + 1, g * 37 % 100000 / 100.0,
         timestamptz '2026-01-01' + g * interval '97 s', 'note ' || md5(g::text),
         jsonb_build_object('k', g % 100, 'size', 'v' || g % 7, 'a', jsonb_build_array(g % 3, g % 5)),
         ARRAY['t' || g % 5, 'u' || g % 11], md5(g::text)::uuid
       FROM generate_series(1, ${purchases}) g`,
      "ANALYZE buyers, purchases",
    ]) {
      await client.query(text);
    }
  });
}

/** Medians of one client, which repeats each query for a tenth of the time, and three times at least. */
export function queriesMs(
  target: Target,
  seconds: number,
  texts = Object.values(queries),
): Promise<number[]> {
  return inSession(target, async (client) => {
    const medians: number[] = [];
    for (const text of texts) {
      const tookMs: number[] = [];
      const endAt = performance.now() + seconds * 100;
      while (tookMs.length < 3 || performance.now() < endAt) {
        tookMs.push(await timed(() => client.query(text)));
      }
      medians.push(median(tookMs));
    }
    return medians;
  });
}
