-- Functions in FROM: arrays side by side, calls that read rows further out beside a full join, lists of columns.
CREATE VIEW u AS SELECT * FROM unnest(ARRAY[1, 2], ARRAY['a', 'b']) z(a, b);
CREATE VIEW u2 AS SELECT * FROM ROWS FROM (unnest(ARRAY[1, 2]), unnest(ARRAY['a', 'b'])) WITH ORDINALITY z(a, b);
CREATE VIEW u3 AS SELECT * FROM ROWS FROM (unnest(ARRAY[1, 2]), generate_series(1, 2)) z(a, b);
CREATE VIEW u4 AS SELECT * FROM ROWS FROM (unnest(ARRAY[1, 2])) z(a);
CREATE VIEW u5 AS SELECT * FROM unnest(ARRAY[1, 2]) z(a);
SELECT viewname, definition FROM pg_views WHERE schemaname = current_schema() ORDER BY 1;
SELECT * FROM missing(1) AS t(a int, b text);
SELECT * FROM ROWS FROM (missing(1) AS (a int, b text));
SELECT * FROM abs(1) AS t(a int, b text);
SELECT * FROM (VALUES (1), (2)) v (r) LEFT JOIN LATERAL (SELECT * FROM generate_series(1, v.r) g FULL JOIN generate_series(1, v.r) h ON false) s ON true ORDER BY 1, 2, 3;
SELECT * FROM (VALUES (1), (2)) v (r) LEFT JOIN LATERAL (SELECT * FROM generate_series(1, v.r) g FULL JOIN generate_series(1, g) h ON false) s ON true ORDER BY 1, 2, 3;
SELECT * FROM (VALUES (1), (2)) v (r), LATERAL (SELECT * FROM generate_series(1, v.r) g RIGHT JOIN generate_series(1, v.r) h ON g = h) s ORDER BY 1, 2, 3;
SELECT * FROM (VALUES (1), (2)) v (r), LATERAL (SELECT * FROM generate_series(1, v.r) g LEFT JOIN LATERAL (SELECT * FROM generate_series(1, g) i) k ON true FULL JOIN generate_series(1, v.r) h ON false) s ORDER BY 1, 2, 3, 4;
SELECT * FROM (VALUES (1), (2)) v (r), LATERAL (SELECT * FROM generate_series(1, v.r) g LEFT JOIN LATERAL (SELECT * FROM generate_series(1, g) i) k ON true RIGHT JOIN generate_series(1, v.r) h ON g = h) s ORDER BY 1, 2, 3, 4;
-- The alias names the column of a single function only.
SELECT to_json(r) FROM ROWS FROM (generate_series(1, 2), unnest('{a}'::text[]), lower('B')) r;
SELECT to_json(r) FROM unnest('{1}'::int[], '{a}'::text[]) r (id);
SELECT r FROM unnest('{1}'::int[], '{a}'::text[]) r;
SELECT to_json(s) FROM (SELECT * FROM ROWS FROM (generate_series(1, 2)) WITH ORDINALITY r) s;
