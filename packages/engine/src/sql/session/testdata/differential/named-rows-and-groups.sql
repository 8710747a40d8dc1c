-- A recursive query read twice stands for all its rows both times.
WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 4) SELECT a.i, b.i FROM n a, n b ORDER BY 1, 2;
WITH RECURSIVE n(i) AS MATERIALIZED (SELECT 1 UNION SELECT i * 2 FROM n WHERE i < 100) SELECT count(*), sum(a.i * b.i) FROM n a JOIN n b ON a.i < b.i;
WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 3), m(j) AS (SELECT i FROM n UNION ALL SELECT j + 10 FROM m WHERE j < 30) SELECT count(*), sum(j), (SELECT sum(i) FROM n) FROM m;
WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT n.i + (SELECT count(*) FROM (WITH RECURSIVE k(v) AS (SELECT 1 UNION ALL SELECT v + 1 FROM k WHERE v < 2) SELECT * FROM k) q)::int FROM n WHERE n.i < 9) SELECT * FROM n ORDER BY 1;
-- Windows that build on windows.
SELECT count(*) OVER w FROM (VALUES (1), (2), (3)) AS t(a) WINDOW base AS (ORDER BY a), w AS (base) ORDER BY a;
SELECT sum(a) OVER w, sum(a) OVER (base ROWS 1 PRECEDING) FROM (VALUES (1), (2), (3)) AS t(a) WINDOW base AS (ORDER BY a DESC), w AS (base ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING) ORDER BY a;
SELECT sum(a) OVER (w) FROM (VALUES (1), (2)) AS t(a) WINDOW w AS (ORDER BY a ROWS 1 PRECEDING);
SELECT sum(a) OVER w FROM (VALUES (1), (2)) AS t(a) WINDOW w AS (v), v AS (ORDER BY a);
SELECT sum(a) OVER w FROM (VALUES (1), (2)) AS t(a) WINDOW w AS (w);
-- Targets that say the same are groups of their own.
SELECT g AS one, g AS two, count(*) FROM generate_series(1, 3) g GROUP BY one, ROLLUP (two) ORDER BY 1, 2 NULLS LAST;
SELECT 7 AS x, a, sum(b) FROM (VALUES (1, 10), (1, 20), (2, 5)) t(a, b) GROUP BY GROUPING SETS (1, 2) ORDER BY 2;
SELECT a, a AS b, count(*) FROM (VALUES (1), (1), (2)) t(a) GROUP BY 1, 2 ORDER BY 1;
SELECT a, b, count(*) FROM (VALUES (1, 2), (1, 3)) t(a, b) GROUP BY DISTINCT ROLLUP (a), ROLLUP (a, b) ORDER BY 1, 2, 3;
SELECT a, b, count(*) FROM (VALUES (1, 2), (1, 3)) t(a, b) GROUP BY ROLLUP (a), ROLLUP (a, b) ORDER BY 1, 2, 3;
-- Arrays of arrays.
SELECT ARRAY(SELECT ARRAY[i, i * i] FROM generate_series(1, 3) i);
SELECT ARRAY(SELECT ARRAY[i] FROM generate_series(1, 0) i);
SELECT ARRAY(SELECT NULL::int[] FROM generate_series(1, 2));
SELECT ARRAY(SELECT '{}'::int[] FROM generate_series(1, 2));
SELECT ARRAY(SELECT array_fill(0, ARRAY[i]) FROM generate_series(1, 2) i);
SELECT ARRAY[NULL::int[], NULL], ARRAY['{}'::int[], '{}'];
SELECT ARRAY[ARRAY[1], NULL];
SELECT pg_typeof(ARRAY['1 2'::int2vector]), ARRAY(SELECT '1 2'::int2vector);
SELECT ARRAY['1 2'::int2vector], unnest(ARRAY['1 2'::oidvector]);
SELECT array_fill(1, ARRAY[2], ARRAY[1, 1]);
SELECT array_fill(1, ARRAY[2], NULL);
-- VARIADIC over no array at all.
SELECT num_nulls(VARIADIC NULL::text[]), concat(VARIADIC NULL::int[]), concat_ws(',', VARIADIC NULL::int[]), format('x', VARIADIC NULL::text[]);
SELECT concat_ws(',', VARIADIC 10);
SELECT json_object('{{a},{b}}');
SELECT json_object('{{{a,b}}}');
SELECT normalize('e', 'nfq');
SELECT CASE WHEN i > 0 THEN generate_series(1, 2) END FROM (VALUES (1)) t(i);
SELECT coalesce(generate_series(1, 2), 0);
-- Hours east as a time zone.
SET TIME ZONE -3;
SHOW TIME ZONE;
SELECT '2020-01-01 12:00+00'::timestamptz;
SET timezone TO '5.5';
SHOW timezone;
SELECT '2020-01-01 12:00+00'::timestamptz;
SET timezone TO '+05:30';
SELECT '2020-01-01 12:00+00'::timestamptz;
SET TIME ZONE 1000;
RESET timezone;
CREATE TABLE ctas_empty AS SELECT 1 AS a WITH NO DATA;
SELECT repeat('[', 50000)::json;
CREATE TABLE lefts (id int PRIMARY KEY, a int, b text);
CREATE TABLE rights (id bigint PRIMARY KEY, a int, c text);
INSERT INTO lefts VALUES (1, 10, 'x'), (2, 20, 'y'), (3, NULL, NULL);
INSERT INTO rights VALUES (1, 10, 'x'), (4, 40, 'z');
-- A group is the same by its text, its output name and its number.
SELECT a AS k, b, count(*) FROM lefts GROUP BY GROUPING SETS ((a, b), (k));
SELECT a, count(*) FROM lefts GROUP BY GROUPING SETS ((a), (1));
SELECT 1 AS k, count(*) FROM lefts GROUP BY ROLLUP (1::int);
-- Literals and parameters take their type from INSERT or UNION, unless they are sorted or grouped by.
CREATE TABLE dated (id int, day date, note text);
INSERT INTO dated SELECT id, NULL FROM lefts ORDER BY a;
INSERT INTO dated SELECT DISTINCT ON (a) id, '2020-01-01' FROM lefts;
INSERT INTO dated SELECT id, NULL, 'x' FROM lefts GROUP BY 1, 3;
INSERT INTO dated SELECT id, '2020-01-02', 'y' FROM lefts ORDER BY 3, 1 LIMIT 1;
PREPARE first_dated AS INSERT INTO dated WITH w AS (TABLE lefts) SELECT id, $1 FROM w ORDER BY id LIMIT 1;
EXECUTE first_dated ('2020-01-03');
TABLE dated;
(SELECT id, NULL FROM lefts ORDER BY id LIMIT 1) UNION ALL SELECT 1, 2;
SELECT 'a', count(*) FROM lefts GROUP BY ROLLUP (1) UNION ALL SELECT 'b', 0;
-- Whole rows and aliases of joins mean in a view what they mean in its query.
CREATE VIEW kept1 AS SELECT to_json(CASE WHEN id = 1 THEN l END) FROM lefts l;
TABLE kept1;
CREATE VIEW kept2 AS SELECT to_json(j) FROM lefts JOIN rights USING (a) AS j;
TABLE kept2;
CREATE VIEW kept3 AS SELECT to_json(j), (SELECT j.b) FROM (lefts FULL JOIN rights USING (id, a)) j;
TABLE kept3;
CREATE VIEW kept4 AS SELECT (SELECT j.a FROM rights r WHERE r.id = 4) FROM lefts FULL JOIN rights USING (a) AS j;
TABLE kept4;
CREATE VIEW kept5 AS SELECT to_json(s::lefts) FROM (SELECT 1 AS p, 1.5 AS q, 'x' AS r) s;
TABLE kept5;
-- So do ORDER BY and GROUP BY.
CREATE VIEW kept6 AS VALUES (1, 5), (2, 3) ORDER BY column2 + 1 LIMIT 1;
TABLE kept6;
CREATE VIEW kept7 AS SELECT id AS k, -id AS id FROM lefts FULL JOIN rights USING (id) ORDER BY k LIMIT 1;
TABLE kept7;
CREATE VIEW kept8 AS SELECT a, a AS again FROM lefts GROUP BY GROUPING SETS ((1), (2));
TABLE kept8;
-- A record of one field is a row all the same.
SELECT to_json(x) FROM json_to_recordset('[{"a":1}]') x (a int);
SELECT json_agg(x), json_agg(ROW(a)) FROM (SELECT 1 AS a) x;
-- The aggregate moves to the outer query with its subquery.
SELECT (SELECT sum((SELECT (SELECT l.a + r.a) FROM rights r WHERE r.id = 4))) FROM lefts l;
-- Rows are compared field by field in every form.
SELECT id, (id, a) BETWEEN (1, 1) AND (3, 5), (id, a) IN ((1, 10), NULL) FROM lefts;
SELECT id FROM rights WHERE (id, a) BETWEEN (1, 1) AND (3, 5);
SELECT id, ROW(l.*) = ROW(l.*), ROW(l.*) IN (TABLE rights), (1, 10, 'x'::text) IN (l) FROM lefts l;
SELECT ROW(l.*) IS DISTINCT FROM ROW(r.*) FROM lefts l JOIN rights r USING (id);
-- The operator decides the type of an array that has none.
SELECT '{"a":1}'::jsonb ? ANY ('{a,b}'), 'a'::char(3) LIKE ANY ('{"a  "}');
-- Under RECURSIVE a later query hides a table.
WITH RECURSIVE a AS (SELECT id FROM lefts), lefts AS (SELECT 7 AS id) TABLE a;
WITH RECURSIVE a AS (WITH b AS (SELECT 1) TABLE b), b AS (TABLE a) TABLE b;
-- An item that repeats another one means it, also with a subquery.
SELECT DISTINCT (SELECT l.a) FROM lefts l ORDER BY (SELECT l.a);
SELECT (SELECT l.a) + 1, count(*) FROM lefts l GROUP BY (SELECT l.a) + 1;
SELECT DISTINCT ON ((SELECT l.a)) id FROM lefts l ORDER BY (SELECT l.a), id;
SELECT (SELECT l.id * 1) FROM lefts l ORDER BY (SELECT l.id * -1);
SELECT DISTINCT ON (a, 1) a FROM lefts ORDER BY a, id;
CREATE VIEW moved AS SELECT (SELECT sum((SELECT l.a))) FROM lefts l;
TABLE moved;
PREPARE by_note AS INSERT INTO dated (note) SELECT $1 FROM lefts GROUP BY ROLLUP ($1) ORDER BY $1 RETURNING note;
EXECUTE by_note ('z');
-- A primary key that is in each grouping set stands for its row.
CREATE TABLE shelves (id int PRIMARY KEY, label text, floor int);
INSERT INTO shelves VALUES (1, 'a', 1), (2, 'b', 1);
SELECT label, floor, count(*) FROM shelves GROUP BY id, ROLLUP (floor) ORDER BY 1, 2;
SELECT label FROM shelves GROUP BY ROLLUP (id);
