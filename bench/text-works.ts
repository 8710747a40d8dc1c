import { timed } from "./observe.ts";
import { inSession } from "./pgbench-workloads.ts";
import { authorCount } from "./relation-works.ts";
import { median } from "./statistics.ts";
import type { Target } from "./targets.ts";

/** On the tables of `seedRelations`, as drivers send them that put the values into the text. */
const texts: Readonly<Record<string, (id: number) => string>> = {
  "a page behind a key": (id) => `SELECT * FROM authors WHERE id > ${id} ORDER BY id LIMIT 20`,
  "a sum over a short range": (id) =>
    `SELECT sum(score) FROM posts WHERE id BETWEEN ${id} AND ${id + 30}`,
  "children by an array": (id) =>
    `SELECT * FROM posts WHERE author_id = ANY (ARRAY[${id}, ${id + 7}, ${id + 70}])`,
  "a row with its parent": (id) =>
    `SELECT * FROM posts p JOIN authors a ON a.id = p.author_id AND p.id = ${id}`,
  "a count of a subquery": (id) =>
    `SELECT count(*) FROM (SELECT * FROM posts WHERE author_id = ${id}) AS anon`,
  EXISTS: (id) => `SELECT EXISTS (SELECT 1 FROM posts WHERE author_id = ${id} AND score > 50)`,
  "a setting for the transaction": (id) => `SELECT set_config('app.tenant', '${id}', true)`,
  "children by a pattern": (id) =>
    `SELECT * FROM posts WHERE author_id = ${id} AND upper(title) LIKE upper('%${id}%')`,
  "rows in the order of a list": (id) =>
    `SELECT * FROM posts WHERE id IN (${id}, ${id + 7}) ORDER BY CASE id WHEN ${id + 7} THEN 0 ELSE 1 END`,
};

/** In the order of the figures of `textsMs`. */
export const textNames = Object.keys(texts).map((name) => `${name}, with constants`);

/** Medians of one client. */
export function textsMs(target: Target, seconds: number): Promise<number[]> {
  return inSession(target, async (client) => {
    const runs = Object.values(texts).map((textOf) => ({ textOf, tookMs: [] as number[] }));
    const endAt = performance.now() + seconds * 1_000;
    for (let number = 0; performance.now() < endAt;) {
      for (const { textOf, tookMs } of runs) {
        const text = textOf((number++ * 7_919) % authorCount);
        tookMs.push(await timed(() => client.query(text)));
      }
    }
    return runs.map(({ tookMs }) => median(tookMs));
  });
}
