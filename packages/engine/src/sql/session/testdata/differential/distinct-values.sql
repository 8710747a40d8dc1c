-- DISTINCT in aggregates, whose order shows, and DISTINCT ON.
CREATE TABLE d (id int PRIMARY KEY, n int, t text, j jsonb);
INSERT INTO d VALUES (1, 3, 'b', '{"a": 1}'), (2, NULL, 'a', NULL), (3, 1, 'c', '[2]'), (4, 3, 'a', '{"a": 1}'), (5, 2, NULL, '7');
SELECT array_agg(DISTINCT n), array_agg(DISTINCT t), jsonb_agg(DISTINCT n), json_agg(DISTINCT t) FROM d;
SELECT string_agg(DISTINCT t, ','), array_agg(DISTINCT j), count(DISTINCT n), sum(DISTINCT n) FROM d;
SELECT array_agg(DISTINCT n ORDER BY n DESC), string_agg(DISTINCT t, ',' ORDER BY t DESC) FROM d;
SELECT jsonb_object_agg(DISTINCT t, n) FROM d WHERE t IS NOT NULL;
SELECT t IS NULL AS absent, array_agg(DISTINCT n) FILTER (WHERE id > 1) FROM d GROUP BY 1 ORDER BY 1;
SELECT DISTINCT ON ('7'::jsonb) '7'::jsonb, id FROM d ORDER BY 1, 2;
SELECT DISTINCT ON (j -> 'a' = '{"b": 1.0}'::jsonb) j -> 'a' = '{"b": 1.0}'::jsonb, id FROM d ORDER BY 1, 2;
SELECT DISTINCT ON (ROW(1, 'a')) id FROM d ORDER BY ROW(1, 'a'), id;
SELECT DISTINCT ON (n = ANY ('{1,2}'::int[])) id FROM d ORDER BY n = ANY ('{1,2}'::int[]), id;
SELECT DISTINCT ON ('{{1,2}}'::int[]) id FROM d ORDER BY '{{1},{2}}'::int[], id;
SELECT j = '{"a": 1}'::jsonb, count(*) FROM d GROUP BY j = '{"a": 1}'::jsonb ORDER BY 1, 2;
-- The aggregate takes a text, and its key is the column as it is.
SELECT string_agg(DISTINCT v, ',' ORDER BY v DESC) FROM (SELECT t::varchar(9) AS v FROM d) x;
