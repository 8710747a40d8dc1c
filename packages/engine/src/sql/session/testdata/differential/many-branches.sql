-- Expressions with many branches on one column, wherever they are evaluated.
CREATE DOMAIN digit AS int CHECK (VALUE = 0 OR VALUE = 1 OR VALUE = 2 OR VALUE = 3 OR VALUE = 4 OR VALUE = 5 OR VALUE = 6 OR VALUE = 7 OR VALUE = 8 OR VALUE = 9);
CREATE TABLE t (id int PRIMARY KEY, d digit, s text CHECK (s = 's0' OR s = 's1' OR s = 's2' OR s = 's3' OR s = 's4' OR s = 's5' OR s = 's6' OR s = 's7' OR s = 's8' OR s = 's9'), g int GENERATED ALWAYS AS (CASE id WHEN 0 THEN 0 WHEN 1 THEN 1 WHEN 2 THEN 4 WHEN 3 THEN 9 WHEN 4 THEN 16 WHEN 5 THEN 25 WHEN 6 THEN 36 WHEN 7 THEN 49 WHEN 8 THEN 64 WHEN 9 THEN 81 END) STORED, doc jsonb);
CREATE UNIQUE INDEX ON t ((CASE WHEN id = 0 THEN 0 WHEN id = 1 THEN -1 WHEN id = 2 THEN -2 WHEN id = 3 THEN -3 WHEN id = 4 THEN -4 WHEN id = 5 THEN -5 WHEN id = 6 THEN -6 WHEN id = 7 THEN -7 WHEN id = 8 THEN -8 WHEN id = 9 THEN -9 ELSE -9 END)) WHERE id <> 20 AND id <> 21 AND id <> 22 AND id <> 23 AND id <> 24 AND id <> 25 AND id <> 26 AND id <> 27 AND id <> 28 AND id <> 29;
CREATE INDEX ON t USING gin (doc);
INSERT INTO t (id, d, s, doc) SELECT n, n, 's' || n, jsonb_build_object('k', n % 4, 'n', n) FROM generate_series(0, 9) n;
INSERT INTO t (id) VALUES (20), (21);
INSERT INTO t (id) VALUES (30);
INSERT INTO t (id, d) VALUES (22, 10);
INSERT INTO t (id, s) VALUES (22, 's10');
TABLE t;
SELECT id FROM t WHERE doc @> ANY (ARRAY['{"k": 1}', '{"n": 5}', NULL, '{"n": 2}']::jsonb[]);
SELECT id FROM t WHERE doc ? ANY ('{x,n}');
SELECT id FROM t WHERE id < ANY ('{{1,3},{NULL,2}}');
SELECT id FROM t WHERE id > ANY (ARRAY[[7], [20]]);
SELECT id FROM t WHERE id > ANY ('{}');
