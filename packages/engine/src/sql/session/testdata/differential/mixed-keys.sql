-- Joins and IN by keys of two types. In this zone, 02:30 and 03:30 of the first day are one instant.
SET TIME ZONE 'Europe/Berlin';
CREATE TABLE moments (id int PRIMARY KEY, d date, ts timestamp, tz timestamptz, r real, f float8);
INSERT INTO moments VALUES
  (1, '2024-03-31', '2024-03-31 02:30', '2024-03-31 03:30', 0.1, 0.1),
  (2, '2024-03-31', '2024-03-31 03:30', '2024-03-31 00:00', 0.5, 0.5),
  (3, '2024-10-27', '2024-10-27 02:30', '2024-10-27 00:30+00', 'NaN', '-0'),
  (4, 'infinity', '2024-10-27 00:00', '2024-10-27 01:30+00', 0, 'NaN'),
  (5, '-infinity', 'infinity', '-infinity', 'Infinity', 1e300),
  (6, NULL, NULL, NULL, NULL, 'Infinity');
SELECT a.id, b.id FROM moments a JOIN moments b ON a.ts = b.tz ORDER BY 1, 2;
SELECT a.id, b.id FROM moments a LEFT JOIN moments b ON b.d = a.tz ORDER BY 1, 2;
SELECT a.id, b.id FROM moments a JOIN moments b ON a.r = b.f ORDER BY 1, 2;
SELECT a.id, b.id FROM moments a JOIN moments b ON a.d = b.d AND a.ts = b.tz ORDER BY 1, 2;
SELECT id FROM moments WHERE tz IN (SELECT ts FROM moments) ORDER BY 1;
SELECT id, (SELECT count(*) FROM moments b WHERE b.ts = a.tz) FROM moments a ORDER BY 1;
SELECT id, tz IN (SELECT d FROM moments), f NOT IN (SELECT r FROM moments WHERE id < 6) FROM moments ORDER BY 1;
INSERT INTO moments (id, d) VALUES (7, '5000000-01-01');
SELECT a.id, b.id FROM moments a FULL JOIN moments b ON a.d = b.ts ORDER BY 1, 2;
SELECT a.id, b.id FROM moments a LEFT JOIN moments b ON a.d = b.tz ORDER BY 1, 2;
SELECT id, d NOT IN (SELECT ts FROM moments WHERE id < 6) FROM moments ORDER BY 1;
SELECT a.id, b.id FROM moments a JOIN moments b ON a.d = b.d ORDER BY 1, 2;
RESET TIME ZONE;

-- Subqueries that get the same outer values again, or ones that only look the same.
CREATE TABLE repeats AS
  SELECT g, nullif(g % 4, 3) AS k, round(1, g % 3) AS n, (g % 2 * 2 - 1) * 0::float8 AS zero,
    (ARRAY['1:a', '', '-', NULL])[g % 4 + 1] AS t, (ARRAY['', '1:a', NULL, '-', 'a'])[g % 5 + 1] AS u
  FROM generate_series(1, 90) g;
SELECT g, (SELECT n::text), (SELECT zero::text), (SELECT concat(t, '/', u, t IS NULL, u IS NULL)) FROM repeats ORDER BY 1;
SELECT g, ARRAY(SELECT (SELECT b.k * 10 + a.k) FROM repeats b WHERE b.g < 6 ORDER BY b.g) FROM repeats a ORDER BY 1;
SELECT g, (WITH own AS MATERIALIZED (SELECT a.g AS v) SELECT (SELECT v + b.k FROM own) FROM repeats b WHERE b.g = 1) FROM repeats a ORDER BY 1;
SELECT a.g, b.* FROM repeats a LEFT JOIN LATERAL (SELECT g, a.n FROM repeats WHERE k = a.k ORDER BY g LIMIT 2) b ON b.g < a.g ORDER BY 1, 2;
SELECT a.g, b.* FROM repeats a LEFT JOIN LATERAL (SELECT g FROM repeats WHERE k = a.k ORDER BY g LIMIT 2) b ON b.g < a.g ORDER BY 1, 2;
SELECT a.g, count(*), sum(s) FROM repeats a, LATERAL generate_series(1, a.k * 7) s GROUP BY 1 ORDER BY 1;
WITH RECURSIVE steps (n) AS (
  SELECT 1 UNION ALL SELECT max FROM repeats a, LATERAL (SELECT n + a.k AS max FROM steps OFFSET 0) s WHERE a.g IN (1, 5) AND max < 8
) SELECT n, count(*) FROM steps GROUP BY 1 ORDER BY 1;
SELECT g FROM repeats a WHERE NOT EXISTS (SELECT DISTINCT ON (t) u FROM repeats b WHERE b.g = a.g + 80) ORDER BY 1;
SELECT g, set_config('app.row', g::text, true), (SELECT current_setting('app.row') || k) FROM repeats;
CREATE SEQUENCE draws;
SELECT count(DISTINCT c) FROM (SELECT nextval('draws'), (SELECT currval('draws') + k * 0) AS c FROM repeats) x;
SELECT count(DISTINCT (SELECT nextval('draws') + coalesce(k, 0) * 0)) FROM repeats;
SELECT g, set_config('timezone', CASE WHEN g % 11 < 5 THEN 'UTC' ELSE 'Asia/Tokyo' END, true), (SELECT extract(hour FROM to_timestamp(k))) FROM (SELECT g, g % 3 AS k FROM generate_series(1, 200) g OFFSET 0) x;
