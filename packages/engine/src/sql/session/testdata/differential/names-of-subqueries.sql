-- Rows that become JSON show the names of their columns.
CREATE TABLE one (total int, list int[]);
CREATE VIEW totals AS SELECT total FROM one;
SELECT row_to_json(s) FROM (SELECT (SELECT * FROM totals)) s;
SELECT row_to_json(s) FROM (SELECT (SELECT t.* FROM totals t)::text) s;
SELECT row_to_json(s) FROM (SELECT (SELECT (SELECT * FROM totals))) s;
SELECT row_to_json(s) FROM (SELECT (SELECT * FROM (SELECT list FROM one) l)[1]) s;
SELECT row_to_json(s) FROM (SELECT CASE WHEN (SELECT true AS yes) THEN 1 ELSE (SELECT * FROM totals) END) s;
SELECT row_to_json(s) FROM (SELECT (SELECT 1)::text, (SELECT 1::int8)::text) s;
SELECT pg_typeof(NULL), pg_typeof('x'), pg_typeof('x' || 'y'), pg_typeof(n) FROM (SELECT NULL AS n) s;
