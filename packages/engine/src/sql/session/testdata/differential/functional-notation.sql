CREATE TABLE t (a int, b text);
INSERT INTO t VALUES (1, 'one'), (-2, NULL);
SELECT t.count FROM t;
SELECT (t).count, t.json_agg FROM t WHERE a = 1;
SELECT t.to_jsonb, t.row_to_json, (t).to_json FROM t;
SELECT (t.a).abs, (a).abs.text.length, (b).upper FROM t;
SELECT a(t), b(t.*), upper(b(s)) FROM t, (SELECT 'x' b) s;
SELECT (SELECT t.count) FROM t;
-- A column comes before a function, and the row is null where an outer join has none.
SELECT s.count FROM (SELECT 7 AS count) s;
SELECT count(s) FROM (SELECT 7 AS count) s;
SELECT s.count FROM t LEFT JOIN (SELECT 1 AS a) s ON s.a = t.a;
CREATE VIEW counted AS SELECT t.count, max(a(t)) FROM t;
ALTER TABLE t RENAME a TO renamed;
ALTER TABLE t ADD count int;
SELECT * FROM counted;
ALTER TABLE t DROP renamed;
-- Misspelt columns stay errors.
SELECT t.name FROM t;
SELECT t.text FROM t;
SELECT text(t) FROM t;
SELECT t.length FROM t;
SELECT t.max FROM t;
SELECT (b).nothing FROM t;
SELECT nothing(t) FROM t;
SELECT 1 FROM counted c WHERE c.json_agg IS NULL;
-- The argument is computed once.
CREATE SEQUENCE drawn;
SELECT key(json_each(json_build_object(nextval('drawn'), 1)));
SELECT currval('drawn');
CREATE TYPE pair AS (low int, high int);
CREATE VIEW fields AS SELECT f1(ROW(renamed, b)), high(ROW(1, renamed)::pair), key(json_each('{"k": 1}')) FROM t;
SELECT * FROM fields;
