-- pg_dump refuses a table whose columns are numbered with gaps.
CREATE TABLE shrunk (a int, b text, c int PRIMARY KEY, d text, e date);
ALTER TABLE shrunk DROP COLUMN a, DROP COLUMN d;
SELECT attnum, attname, atttypid, attisdropped, attnotnull, atthasdef, attstattarget FROM pg_attribute WHERE attrelid = 'shrunk'::regclass ORDER BY attnum;
SELECT relnatts FROM pg_class WHERE oid = 'shrunk'::regclass;
SELECT column_name, ordinal_position FROM information_schema.columns WHERE table_name = 'shrunk' ORDER BY 2;
ALTER TABLE shrunk DROP COLUMN e, ADD COLUMN f int;
SELECT attnum, attisdropped, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'shrunk'::regclass AND attnum > 0 ORDER BY attnum;
CREATE TYPE shrunk_pair AS (x int, y int, z int);
ALTER TYPE shrunk_pair DROP ATTRIBUTE y;
SELECT attnum, attname, attisdropped FROM pg_attribute WHERE attrelid = 'shrunk_pair'::regclass ORDER BY attnum;
