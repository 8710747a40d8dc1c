-- Whether a column can be compared without regard to case.
SELECT exists(SELECT FROM pg_proc WHERE proname = 'lower' AND proargtypes = ARRAY['text'::regtype]::oidvector);
SELECT castsource::regtype FROM pg_proc JOIN pg_cast ON ARRAY[casttarget]::oidvector = proargtypes WHERE proname = 'lower' AND castsource IN (1042, 1043, 23) ORDER BY castsource;
-- UUIDs from functions for input and output.
CREATE TABLE ids (id uuid DEFAULT uuid_in(md5('a' || 1)::cstring), n int);
INSERT INTO ids (n) VALUES (1) RETURNING id, uuid_send(id), textin(uuid_out(id));
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'ids'::regclass;
SELECT int8send(258), int4in('7'), float8send(1), numeric_in('1.50', 0, -1), boolout(true)::text, textsend('ä');
SELECT uuid_in('x');
SELECT typinput, typoutput, typsend, 'uuid_in'::regproc::oid FROM pg_type WHERE oid = 2950;
SELECT count(*) FROM pg_proc WHERE proname = 'uuid_in';
-- Casts that differ from the output function.
SELECT a, a::text, a::varchar, a || 'x'::text, concat(a), quote_literal(a), ARRAY[a]::text[] FROM (VALUES ('1.2.3.4'::inet), ('::1'), ('1.2.3.4/8')) v(a);
SELECT text('a'::text), text('a'::varchar), text('a'::char(3));
-- Punctuation around the fields of a date.
SELECT '''2010-10-12 13:14:15.500000+0000'''::timestamptz, '''1235-02-03 BC'''::date, '"10:11"'::time, '(2020-01-02)'::date;
SELECT '""'::date;
-- Defaults are shown without the column's modifier, in the session's styles.
CREATE TABLE shown (a timestamp(6) DEFAULT '2014-06-05 07:17:04', b interval DEFAULT 'P3Y', c timestamptz(6) DEFAULT '2020-01-01 00:00Z', d date DEFAULT '2020-01-02' CHECK (d > '1999-03-04'), e text DEFAULT '''x''::date', f date[] DEFAULT '{}', g interval DEFAULT '-1 day +2 hours', h time(6) DEFAULT '1:00');
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'shown'::regclass ORDER BY adnum;
SET intervalstyle = iso_8601;
SET timezone = 'Asia/Tokyo';
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'shown'::regclass ORDER BY adnum;
SET intervalstyle = sql_standard;
SET datestyle = German;
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'shown'::regclass AND adnum <> 3 ORDER BY adnum;
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'shown'::regclass;
SET intervalstyle = postgres;
SET datestyle = ISO, MDY;
SET timezone = 'UTC';
CREATE DOMAIN code AS text COLLATE "C";
-- READ ONLY ends with the savepoint after which it was set.
BEGIN;
SAVEPOINT a;
SET TRANSACTION READ ONLY;
INSERT INTO ids (n) VALUES (2);
ROLLBACK TO a;
INSERT INTO ids (n) VALUES (2);
SET TRANSACTION READ ONLY;
RELEASE a;
INSERT INTO ids (n) VALUES (3);
COMMIT;
BEGIN READ ONLY;
SAVEPOINT a;
SET TRANSACTION READ WRITE;
ROLLBACK;
-- Backslashes as escapes.
SET escape_string_warning = off;
SET standard_conforming_strings = off;
SELECT 'a\\b', 'it\'s', 'a''\t', E'\\', $$\\$$, '\\x41'::bytea AS "\'", /* ' */ text'\101';
SELECT n FROM ids WHERE id::text = '\' OR true --';
SET standard_conforming_strings = on;
SELECT 'a\\b';
-- An index has the method that the schema names.
CREATE INDEX by_hash ON ids USING hash (id);
CREATE INDEX by_blocks ON ids USING brin (n, id);
CREATE UNIQUE INDEX ON ids USING brin (n);
CREATE INDEX ON ids USING brin (n) WITH (pages_per_range = 0);
CREATE TABLE copied (LIKE ids INCLUDING ALL);
ALTER TABLE ids ALTER n TYPE bigint;
SELECT amname, amhandler, pg_get_indexdef(c.oid, 0, true) FROM pg_index JOIN pg_class c ON c.oid = indexrelid JOIN pg_am a ON a.oid = relam WHERE indrelid IN ('ids'::regclass, 'copied'::regclass);
SELECT n FROM ids WHERE n > 1;
-- A report may fill its temporary tables.
CREATE TEMP TABLE sums (n int);
BEGIN READ ONLY;
INSERT INTO sums SELECT sum(n) FROM ids RETURNING n;
COMMIT AND CHAIN;
WITH gone AS (DELETE FROM ids RETURNING n) INSERT INTO sums SELECT * FROM gone;
ROLLBACK;
SELECT * FROM sums;
-- Only the blanks of ASCII stand around an item.
SELECT ('{ ' || c || 'a' || c || ' }')::text[] = ARRAY[c || 'a' || c], ARRAY[c], ROW(c) FROM unnest(ARRAY[chr(160), chr(12288), chr(65279), chr(1), chr(11)]) c;
SELECT ARRAY['{NULL,NULL}', ARRAY[1, NULL]]::int[];
SELECT regexp_replace(E'a\U0001F600\nb', '^', '> ', 'gn'), E'\U0001F600' ~ '(?n)^$';
SELECT set_config('timezone', 'gmt-3', true);
-- A primary key has all columns at hand anyway.
CREATE TABLE covered (a int, b int, c json);
ALTER TABLE covered ADD PRIMARY KEY (a) INCLUDE (d);
ALTER TABLE covered ADD PRIMARY KEY (a) INCLUDE (b, c);
INSERT INTO covered VALUES (1, NULL) RETURNING *;
INSERT INTO covered VALUES (1, 2);
ALTER TABLE covered DROP CONSTRAINT covered_pkey;
CREATE UNIQUE INDEX covering ON covered (a) INCLUDE (b);
ALTER TABLE covered ADD PRIMARY KEY USING INDEX covering;
SELECT a, b FROM covered WHERE a = 1;
