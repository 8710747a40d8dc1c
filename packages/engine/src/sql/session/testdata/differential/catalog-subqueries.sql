-- Subqueries that join catalog relations once for each outer row.
CREATE TYPE hue AS ENUM ('red');
CREATE TABLE shelves (id int PRIMARY KEY, label text UNIQUE, hues hue[]);
CREATE TABLE jars (id bigint, shelf int REFERENCES shelves, hue hue);
CREATE TABLE lids ();
CREATE VIEW own AS SELECT oid, relname FROM pg_class WHERE relkind = 'r' AND relnamespace = current_schema()::regnamespace;
SELECT relname, (SELECT string_agg(a.attname || ' ' || t.typname || ' ' || coalesce(e.typname, '-'), ', ' ORDER BY a.attnum) FROM pg_attribute a JOIN pg_type t ON t.oid = a.atttypid LEFT JOIN pg_type e ON e.oid = t.typelem AND t.typcategory = 'A' WHERE a.attrelid = own.oid AND a.attnum > 0) FROM own ORDER BY 1;
-- The side that depends on the outer row is the second one.
SELECT own.relname, k.* FROM own LEFT JOIN LATERAL (SELECT c.relname, i.indisprimary, own.relname::text FROM pg_class c JOIN pg_index i ON c.oid = i.indexrelid AND c.relname <> own.relname WHERE i.indrelid = own.oid ORDER BY 1 LIMIT 5) k ON true ORDER BY 1, 2;
-- A relation behind a projection and a join with one row.
SELECT relname, (SELECT array_agg(marked.mark ORDER BY a.attnum) FROM pg_attribute a JOIN (SELECT attrelid, attnum, attname || flag AS mark FROM pg_attribute CROSS JOIN (SELECT current_setting('server_encoding')) one (flag)) marked USING (attrelid, attnum) WHERE a.attrelid = own.oid AND a.attnum > 0) FROM own ORDER BY 1;
-- Semi and anti joins, and a row from two levels further out.
SELECT relname, (SELECT count(*) FROM pg_attribute a WHERE a.attrelid = own.oid AND a.attnum > 0 AND NOT EXISTS (SELECT FROM pg_enum WHERE enumtypid = a.atttypid) AND a.atttypid IN (SELECT oid FROM pg_type WHERE typlen > 0)) FROM own ORDER BY 1;
SELECT relname, (SELECT max((SELECT count(*) FROM pg_constraint k JOIN pg_class p ON p.oid = k.confrelid AND p.oid <> own.oid WHERE k.conrelid = own.oid AND a.attnum = ANY (k.conkey))) FROM pg_attribute a WHERE a.attrelid = own.oid) FROM own ORDER BY 1;
-- Nulls find nothing, and a cast that cuts a name is not passed over.
SELECT wanted, (SELECT count(*) FROM own WHERE relname = wanted), (SELECT count(*) FROM own WHERE relname::varchar(3) = wanted) FROM (VALUES ('jars'), (NULL), ('jar'), ('lids')) v (wanted) ORDER BY 1;
SELECT wanted FROM (VALUES ('jars'::text), ('pots'), (NULL)) v (wanted) JOIN own ON relname = wanted;
-- What the statement itself changes is read anew.
SET application_name = 'one';
SELECT (SELECT setting FROM pg_settings WHERE name = 'application_name'), set_config('application_name', 'two', true), (SELECT setting FROM pg_settings WHERE name = 'application_name');
