-- jsonb made of a row has its keys in jsonb's order.
CREATE TABLE w (zz int, a int);
INSERT INTO w VALUES (1, 2);
SELECT to_jsonb(w) = '{"a": 2, "zz": 1}', to_jsonb(w) FROM w;
CREATE TABLE kept (j jsonb);
INSERT INTO kept SELECT to_jsonb(w) FROM w;
INSERT INTO kept VALUES ('{"a": 2, "zz": 1}');
SELECT DISTINCT j FROM kept;
SELECT count(*) FROM kept a JOIN kept b ON a.j = b.j;
SELECT jsonb_agg(w), jsonb_object_agg('x' || a, w), jsonb_build_object('k', w), jsonb_build_array(w) FROM w GROUP BY w;
SELECT jsonb_set('{"bb":{"b":1}}', '{bb,a}', '2'), jsonb_insert('{"bb":{"b":1}}', '{bb,a}', '2'), '{"bb":1}'::jsonb || '{"a":1}';
SELECT json_strip_nulls('{"bb":1,"a":null, "c" : 3, "a":{"z":null,"y":1.50}, "k":[1, null, {"q":null}], "s\u0041":"\u0042"}');
-- The side of an outer join that has no partner is null, not a row of nulls.
CREATE TABLE t (id int PRIMARY KEY, v text);
CREATE TABLE u (a int, b int);
INSERT INTO t VALUES (1, 'a'), (2, NULL);
INSERT INTO u VALUES (1, 1), (NULL, NULL), (3, 3);
SELECT u.a, t, t IS NULL, t IS NOT NULL, to_jsonb(t), to_jsonb(u), row_to_json(t), count(t) OVER () FROM u LEFT JOIN t ON t.id = u.a ORDER BY 1;
SELECT t.id, u, count(u) OVER (), to_jsonb(u) FROM t LEFT JOIN u ON t.id = u.a ORDER BY 1;
SELECT count(s), json_agg(s), count(*) FROM t LEFT JOIN (SELECT a, b FROM u WHERE a > 1) s ON s.a = t.id;
SELECT count(s), json_agg(s), count(*) FROM (SELECT a FROM u) s RIGHT JOIN t ON s.a = t.id;
SELECT count(s), count(t), count(*), array_agg(t.*::text ORDER BY t.id) FROM (SELECT a FROM u) s FULL JOIN t ON s.a = t.id;
SELECT count(f), json_agg(f) FROM t LEFT JOIN json_each('{"1":2}') f ON f.key = t.id::text;
WITH c AS (SELECT 1 AS q) SELECT count(c), json_agg(c) FROM t LEFT JOIN c ON c.q = t.id;
SELECT count(j) FROM t LEFT JOIN (u x JOIN u y ON x.a = y.a) j ON j.b = t.id;
SELECT x.id, (SELECT json_agg(s) FROM (SELECT y.v) s) FROM t x LEFT JOIN t y ON y.id = x.id + 1 ORDER BY 1;
SELECT u.a, t FROM u LEFT JOIN t ON t.id = u.a WHERE t IS NULL ORDER BY 1;
-- A function that gives one column is that column, also when the column has a name.
SELECT e FROM json_array_elements_text('["p"]') e;
SELECT e->>'x' FROM json_array_elements('[{"x":1}]') e;
SELECT value, e.value FROM jsonb_array_elements_text('["p"]') e;
SELECT e, e.ordinality FROM json_array_elements_text('["p"]') WITH ORDINALITY e;
SELECT e FROM json_each('{"a":1}') e;
-- LATERAL lets everything inside see the left side, at any depth.
SELECT y.* FROM u, LATERAL (SELECT x.b + 1 AS c FROM (SELECT u.b) x) y ORDER BY 1;
SELECT u.a, x.n FROM u, LATERAL (SELECT count(*) AS n FROM (SELECT 1 FROM u p WHERE p.a = u.a) q) x ORDER BY 1;
SELECT y.* FROM u, LATERAL (SELECT * FROM (SELECT * FROM (SELECT u.a) z, LATERAL (SELECT z.a AS a2, u.b) q) x) y ORDER BY 1;
SELECT q.* FROM u JOIN LATERAL (SELECT 1 FROM (SELECT u.a UNION SELECT u.b) i) q ON true ORDER BY 1;
-- What it finds by a key, and makes of it, is each left row's own.
SELECT u.a, y.* FROM u LEFT JOIN LATERAL (SELECT upper(t.v) AS v, u.a + t.id AS sum, u.b FROM t WHERE t.id = u.a) y ON true ORDER BY 1;
SELECT x.a, y.* FROM (VALUES (1), (1), (2), (7)) x (a), LATERAL (SELECT (SELECT count(*) FROM u WHERE u.a = t.id AND x.a = 1) AS n FROM t WHERE t.id = x.a) y ORDER BY 1;
SELECT x.a, y.v FROM (VALUES (1), (1), (2)) x (a) LEFT JOIN LATERAL (SELECT v FROM t WHERE t.id = x.a) y ON y.v IS NULL ORDER BY 1;
SELECT 1 FROM u, (SELECT u.a) y;
SELECT (SELECT count(*) FROM u p, (SELECT p.a) q) FROM u;
-- real beside a fraction.
CREATE TABLE n (r real PRIMARY KEY, i int, d float8, s smallint, b bigint, m numeric);
CREATE INDEX ON n (i);
CREATE INDEX ON n (s);
CREATE INDEX ON n (b);
INSERT INTO n VALUES (0.5, 1, 0.25, 3, 4, 1.5);
SELECT r FROM n WHERE r > 0.2;
SELECT r FROM n WHERE r = 0.5 AND i < 1.5 AND s > 2.5 AND b >= 3.5::float8 AND d < 1 AND m IN (1.5, 2);
UPDATE n SET i = 2 WHERE r > 0.2;
DELETE FROM n WHERE r < 0.7;
SELECT DISTINCT ON (f) f, id FROM (VALUES (0::float8, 1), ('-0', 2), ('nan', 3), ('nan', 4)) v (f, id) ORDER BY f, id;
SET default_with_oids = false;
create table paired (a int, b int, c text);
insert into paired values (1, 2, 'x'), (21, 5, 'y');
update paired set (a, b) = row(v.*) from (values (21, 100)) as v(i, j) where paired.a = v.i;
update paired set (a, b) = (v.*) from (values (21, 101)) as v(i, j) where paired.a = v.i;
select * from paired order by a;
update paired set (a, b) = row(v.*) from (values (21, 100, 5)) as v(i, j, k) where paired.a = v.i;
update paired set (a, b, c) = row(v.*, 'new') from (values (21, 7)) as v(i, j) where paired.a = v.i;
update paired set (a, b, c) = row(default, v.*) from (values (7, 'q')) as v(i, j) where paired.a = 21;
select * from paired order by a;
update paired set (a, b) = row(*) where a = 1;
update paired set (a, b) = v from (values (21, 100)) as v(i, j) where paired.a = v.i;
insert into paired select v.* from (values (1,2,'z')) v;
select row(u.*), row(u.*, 1) from paired u order by a, c;
-- A column hides the relation of its name.
SELECT (c).* FROM (SELECT 1 AS a, 2 AS b) c, (SELECT 3 AS c) d;
SELECT (g).* FROM generate_series(1, 2) g;
SELECT (1 + 1).*;
SELECT (c).*, (c.*).* FROM (SELECT 1 AS a, 2 AS b) c;
SELECT (c).* FROM (SELECT 1) d LEFT JOIN (SELECT 1 AS a, 2 AS b) c ON false;
