-- Rounds of a step that only computes are handed on together.
WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t WHERE n < 3000) SELECT count(*), sum(n), md5(string_agg(n::text, ',')) FROM t;
WITH RECURSIVE t(n) AS (VALUES (1), (2), (900) UNION SELECT (n + 3) % 2000 FROM t) SELECT count(*), md5(string_agg(n::text, ',')) FROM t;
WITH RECURSIVE t(n) AS (SELECT generate_series(1, 700) UNION ALL SELECT n + 1 FROM t WHERE n < 700) SELECT count(*), sum(n) FROM t;
WITH RECURSIVE t(n, s) AS (SELECT 1, '' UNION ALL SELECT n + 1, s || repeat('x', 500) FROM t WHERE n < 400) SELECT sum(length(s)) FROM t;
WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t WHERE n < 300) SELECT count(*) FROM t a JOIN t b ON a.n = 2 * b.n;
SELECT g, (WITH RECURSIVE t(n) AS (SELECT g UNION ALL SELECT n + g FROM t WHERE n < 500) SELECT sum(n) FROM t) FROM generate_series(1, 3) g;

-- A round that no row is asked of has no error, and no effect.
WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n + 1 + 0 / (300 - n) FROM t) SELECT max(n) FROM (TABLE t LIMIT 300) q;
WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n + 1 + 0 / (300 - n) FROM t) SELECT max(n) FROM (TABLE t LIMIT 301) q;
CREATE SEQUENCE rounds;
WITH RECURSIVE t(n) AS (SELECT 0::bigint UNION ALL SELECT nextval('rounds') FROM t) SELECT max(n) FROM (TABLE t LIMIT 300) q;
SELECT currval('rounds');
