CREATE TABLE g (f int, t int, label text);
INSERT INTO g VALUES (1, 2, 'a'), (1, 3, 'b'), (2, 3, NULL), (1, 4, 'd'), (4, 5, 'e');
WITH RECURSIVE s(f, t) AS (SELECT f, t FROM g UNION ALL SELECT g.f, g.t FROM g JOIN s ON g.f = s.t) SEARCH DEPTH FIRST BY f, t SET seq SELECT * FROM s ORDER BY seq;
WITH RECURSIVE s(f, t) AS (SELECT f, t FROM g UNION SELECT g.f, g.t FROM g JOIN s ON g.f = s.t) SEARCH BREADTH FIRST BY t, f SET seq SELECT *, to_json(seq) FROM s ORDER BY seq;
INSERT INTO g VALUES (5, 1, NULL);
WITH RECURSIVE s(f, t) AS (SELECT f, t FROM g UNION ALL SELECT g.f, g.t FROM g JOIN s ON g.f = s.t) CYCLE f, t SET seen USING path SELECT * FROM s;
WITH RECURSIVE s(f, t) AS (SELECT f, t FROM g UNION SELECT g.f, g.t FROM g JOIN s ON g.f = s.t WHERE NOT seen AND cardinality(path) < 3) CYCLE f SET seen USING path SELECT *, path[1] FROM s;
WITH RECURSIVE s(f, t) AS (SELECT f, t FROM g UNION ALL SELECT g.f, g.t FROM g JOIN s ON g.f = s.t GROUP BY 1, 2) CYCLE f SET seen TO 'Y' DEFAULT 'N' USING path SELECT DISTINCT f, t FROM s;
WITH RECURSIVE s(f, t) AS (SELECT f, t FROM g UNION ALL SELECT g.f, g.t FROM g JOIN s ON g.f = s.t) SEARCH DEPTH FIRST BY f, t SET seq CYCLE f SET seen TO 1 DEFAULT 0.5 USING path SELECT * FROM s ORDER BY seq;
-- Nulls in a key are equal, and a star in the step leaves the added columns out.
WITH RECURSIVE s AS (SELECT * FROM g UNION ALL SELECT g.* FROM s p, g WHERE g.f = p.t) CYCLE label SET seen USING path SELECT * FROM s;
WITH RECURSIVE s(n) AS (VALUES (1) UNION ALL SELECT * FROM s) CYCLE n SET seen USING path SELECT * FROM s;
WITH RECURSIVE s(n, x) AS (SELECT 1, 'a' UNION ALL SELECT p.*, 'b' FROM (SELECT 1) p, s q (m)) CYCLE x SET seen USING path SELECT * FROM s;
SELECT f, (WITH RECURSIVE s(n) AS (SELECT o.f UNION ALL SELECT t FROM s JOIN g ON g.f = n) CYCLE n SET seen USING path SELECT count(*) FROM s) FROM g o;
-- What is refused.
WITH s AS (SELECT 1 n) SEARCH DEPTH FIRST BY n SET seq SELECT * FROM s;
WITH RECURSIVE s(f, t) AS (SELECT f, t FROM g UNION SELECT g.f, g.t FROM g JOIN s ON g.f = s.t) SEARCH DEPTH FIRST BY x SET seq SELECT * FROM s;
WITH RECURSIVE s(f, t) AS (SELECT f, t FROM g UNION SELECT g.f, g.t FROM g JOIN s ON g.f = s.t) SEARCH DEPTH FIRST BY f, f SET seq SELECT * FROM s;
WITH RECURSIVE s(f, t) AS (SELECT f, t FROM g UNION SELECT 1, 2 FROM s) SEARCH DEPTH FIRST BY f SET t SELECT * FROM s;
WITH RECURSIVE s(f, t) AS (SELECT f, t FROM g UNION SELECT g.f, g.t FROM g JOIN s ON g.f = s.t) CYCLE x SET seen USING path SELECT * FROM s;
WITH RECURSIVE s(f, t) AS (SELECT f, t FROM g UNION SELECT 1, 2 FROM s) CYCLE f SET t USING path SELECT * FROM s;
WITH RECURSIVE s(f, t) AS (SELECT f, t FROM g UNION SELECT 1, 2 FROM s) CYCLE f SET seen USING t SELECT * FROM s;
WITH RECURSIVE s(f, t) AS (SELECT f, t FROM g UNION SELECT g.f, g.t FROM g JOIN s ON g.f = s.t) CYCLE f SET seen USING seen SELECT * FROM s;
WITH RECURSIVE s(f, t) AS (SELECT f, t FROM g UNION SELECT g.f, g.t FROM g JOIN s ON g.f = s.t) CYCLE f SET seen TO true DEFAULT 55 USING path SELECT * FROM s;
WITH RECURSIVE s(f, t) AS (SELECT f, t FROM g UNION SELECT g.f, g.t FROM g JOIN s ON g.f = s.t) SEARCH DEPTH FIRST BY f SET path CYCLE f SET seen USING path SELECT * FROM s;
WITH RECURSIVE s(f, t) AS (SELECT f, t FROM g UNION SELECT 1, 2 UNION SELECT g.f, g.t FROM g JOIN s ON g.f = s.t) CYCLE f SET seen USING path SELECT * FROM s;
WITH RECURSIVE s(n) AS (SELECT 1 UNION SELECT n FROM (SELECT n FROM s) p) CYCLE n SET seen USING path SELECT * FROM s;
WITH RECURSIVE s(n) AS (SELECT 1 UNION (SELECT n FROM s UNION SELECT 2)) CYCLE n SET seen USING path SELECT * FROM s;
-- Paths that queries keep by themselves are sorted and compared, too.
SELECT DISTINCT ARRAY[ROW(f, label)] FROM g ORDER BY 1;

-- The alias of a join hides the name of the query.
WITH RECURSIVE g(a) AS (SELECT 1 UNION ALL SELECT j.a % 3 + 1 FROM (g JOIN (VALUES (1)) x(b) ON b = 1) j) CYCLE a SET looped USING path SELECT * FROM g;
WITH RECURSIVE g(a) AS (SELECT 1 UNION ALL SELECT k.a + 1 FROM (VALUES (1)) z(d) JOIN ((g JOIN (VALUES (1)) x(b) ON true) j JOIN (VALUES (1)) y(c) ON true) k ON k.a < 3) SEARCH DEPTH FIRST BY a SET place SELECT * FROM g;
