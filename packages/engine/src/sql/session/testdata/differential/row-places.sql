-- ctid names a row, whatever it looks like.
CREATE TABLE twice (a int, b text);
INSERT INTO twice VALUES (1, 'x'), (1, 'x'), (2, 'y'), (3, 'z'), (3, 'z'), (3, 'z'), (NULL, NULL);
SELECT count(DISTINCT ctid), count(ctid), pg_typeof(min(ctid)) FROM twice;
SELECT a.a, count(*) FROM twice a JOIN twice b ON a.ctid = b.ctid GROUP BY 1 ORDER BY 1;
SELECT count(*) FROM twice a, twice b WHERE a.ctid < b.ctid AND a.a = b.a;
SELECT count(*) FROM twice a LEFT JOIN twice b ON a.a = b.a + 1 WHERE b.ctid IS NULL;
SELECT a FROM (SELECT a, row_number() OVER (PARTITION BY a, b ORDER BY ctid) AS n FROM twice) t WHERE n > 1 ORDER BY a;
DELETE FROM twice a USING twice b WHERE a.ctid < b.ctid AND a.a = b.a AND a.b = b.b;
SELECT a, b FROM twice ORDER BY a;
INSERT INTO twice SELECT a, b FROM twice;
DELETE FROM twice WHERE ctid NOT IN (SELECT min(ctid) FROM twice GROUP BY a, b);
SELECT a, b FROM twice ORDER BY a;
INSERT INTO twice SELECT a, b FROM twice;
DELETE FROM twice WHERE ctid IN (SELECT ctid FROM (SELECT ctid, row_number() OVER (PARTITION BY a, b) AS n FROM twice) t WHERE n > 1);
SELECT a, b FROM twice ORDER BY a;
DELETE FROM twice WHERE ctid = ANY (ARRAY(SELECT ctid FROM twice ORDER BY a LIMIT 2));
SELECT a, b FROM twice ORDER BY a;
UPDATE twice SET b = 'one' WHERE ctid = (SELECT ctid FROM twice WHERE a = 3);
UPDATE twice t SET b = b || '!' WHERE t.ctid = (SELECT max(s.ctid) FROM twice s WHERE s.a = t.a);
SELECT a, b FROM twice ORDER BY a;
SELECT a FROM twice WHERE ctid = '(123456,7)';
SELECT a FROM twice t WHERE ctid IS NULL;
SELECT (SELECT count(*) FROM twice s WHERE s.ctid = t.ctid) FROM twice t;
SELECT a FROM twice WHERE ctid = 'x';
SELECT a FROM twice WHERE ctid = 1;

-- With a primary key.
CREATE TABLE keyed (id int PRIMARY KEY, v text);
INSERT INTO keyed SELECT n, 'v' || n FROM generate_series(-3, 10) n;
DELETE FROM keyed WHERE ctid IN (SELECT ctid FROM keyed ORDER BY id LIMIT 4);
SELECT k.id FROM keyed k WHERE k.ctid = ANY (ARRAY(SELECT ctid FROM keyed WHERE v > 'v5')) ORDER BY 1;
SELECT count(*) FROM keyed a JOIN keyed b USING (id) WHERE a.ctid = b.ctid;
SELECT ctid FROM keyed a, keyed b;
SELECT count(*) FROM (SELECT ctid FROM keyed FOR UPDATE) t;
INSERT INTO keyed VALUES (100, 'x') RETURNING ctid IS NOT NULL;
DELETE FROM keyed WHERE id = 100 RETURNING ctid IS NOT NULL;

-- With other keys.
CREATE TABLE paired (word text, n numeric, v int, PRIMARY KEY (word, n));
INSERT INTO paired SELECT repeat('a', g % 50), g / 50, g FROM generate_series(1, 2000) g;
SELECT count(DISTINCT ctid), count(DISTINCT ctid::text::tid) FROM paired;
DELETE FROM paired WHERE ctid IN (SELECT ctid FROM paired ORDER BY v LIMIT 1990);
UPDATE paired SET v = 0 WHERE ctid = (SELECT ctid::text FROM paired WHERE v = 1995)::tid;
SELECT v FROM paired ORDER BY v;
SELECT count(*), count(b.ctid) FROM paired a LEFT JOIN paired b ON a.v = b.v + 1;
CREATE TABLE named (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), v int);
INSERT INTO named (v) VALUES (1), (1), (2) RETURNING ctid IS NOT NULL;
DELETE FROM named WHERE ctid NOT IN (SELECT min(ctid) FROM named GROUP BY v);
SELECT v FROM named ORDER BY v;

-- Where it cannot be.
SELECT ctid FROM (SELECT 1) t;
INSERT INTO keyed (ctid) VALUES ('(0,1)');
SELECT * FROM keyed WHERE id < 2 ORDER BY ctid;
