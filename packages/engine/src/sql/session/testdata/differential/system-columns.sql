-- The numbers are not PostgreSQL's, so each statement only compares them.
CREATE TABLE docs (id int PRIMARY KEY, body text, price numeric, meta jsonb);
CREATE TABLE seen (id int, version text);
WITH made AS (INSERT INTO docs VALUES (1, 'a', 1.0, '{"b": 1, "a": 2}'), (2, NULL, NULL, NULL) RETURNING id, xmin)
  INSERT INTO seen SELECT id, xmin::text FROM made;
SELECT id, d.xmin::text = version FROM docs d JOIN seen USING (id) ORDER BY id;
-- An optimistic update finds the row once.
WITH done AS (UPDATE docs SET price = 1.00 WHERE id = 1 AND xmin = (SELECT version::xid FROM seen WHERE id = 1) RETURNING xmin)
  INSERT INTO seen SELECT 11, xmin::text FROM done;
UPDATE docs SET body = 'late' WHERE id = 1 AND xmin = (SELECT version::xid FROM seen WHERE id = 1);
DELETE FROM docs d USING seen s WHERE d.id = 1 AND s.id = 1 AND d.xmin::text = s.version;
SELECT s.id FROM docs d JOIN seen s ON d.xmin::text = s.version AND d.id = s.id % 10 ORDER BY 1;
ALTER TABLE docs ADD note text;
SELECT s.id FROM docs d JOIN seen s ON d.xmin::text = s.version AND d.id = s.id % 10 ORDER BY 1;
SELECT pg_typeof(xmin), pg_typeof(xmax), pg_typeof(cmin), pg_typeof(cmax), xmax FROM docs WHERE id = 2;
SELECT d.xmin IS NULL, d.xmax IS NULL, d.cmin IS NULL FROM (VALUES (2), (3)) v (id) LEFT JOIN docs d USING (id) ORDER BY id;
SELECT count(*) FROM docs WHERE id = 2 GROUP BY xmin;
SELECT count(xmin) FROM (SELECT id, xmin FROM docs GROUP BY id) grouped;
SELECT (SELECT d.xmin::text::bigint > 2) FROM docs d WHERE id = 2;
SELECT count(xmin) FROM seen;
SELECT xmin FROM docs, seen;
CREATE VIEW bodies AS SELECT body FROM docs;
SELECT xmin FROM bodies;
SELECT xmin FROM pg_roles;
SELECT count(xmin) FROM pg_class c, pg_roles r WHERE r.oid = c.relowner AND c.oid = 'docs'::regclass;
SELECT count(*) FROM pg_attribute a WHERE attrelid = 'docs'::regclass AND attnum > 0 AND age(a.xmin) <= 2147483647;
ALTER TABLE docs ADD CHECK (xmin <> '1');
CREATE INDEX ON docs ((xmin::text));
ALTER TABLE docs ADD twice text GENERATED ALWAYS AS (xmin::text) STORED;
