-- Defaults and checks read back word for word: tools compare them with what they would write.
create table q (a int, b int check (a between 1 and 5 and b > 2 and (a > 0 and b > 0)), c int check (1 + case when c > 0 then case c when 1 then 2 else 3 end end > 2), d text check (coalesce(case when d='x' then 'y' end, 'n
n') <> 'a\b'), e text default 'a\b', f text[] default array['a\b'], g bpchar[] default '{a}', h timestamptz default localtimestamp(2), i time default localtime(0), j text default case 'a' when 'b' then 'c' end, k int default greatest(1, case when true then 3 end), l bpchar default 'a'::char, m char(5) default 'a'::varchar, n "char" default 'a');
select conname, pg_get_constraintdef(oid) from pg_constraint where conrelid='q'::regclass order by 1;
select column_name, column_default from information_schema.columns where table_schema = current_schema AND table_name='q' and column_default is not null order by ordinal_position;
insert into q (a, b, c, d) values (2, 3, 5, 'z');
select a, b, c, d, e, f, g, j, k, l, m, n from q;
insert into q (a, b, c) values (2, 3, -1);
insert into q (a, b) values (20, 3);
insert into q (a, b) values (2, 1);
CREATE TABLE parts (a timestamptz DEFAULT CURRENT_TIMESTAMP, b timestamp DEFAULT now(), c date DEFAULT CURRENT_DATE, d varchar(20) DEFAULT 'x', e text DEFAULT 'it''s', f int DEFAULT -1, g numeric(5,2) DEFAULT 0.10, h boolean DEFAULT TRUE, i jsonb DEFAULT '{"a": 1}', j text[] DEFAULT '{}', k text[] DEFAULT ARRAY['a','b']::text[], l uuid DEFAULT gen_random_uuid(), m varchar DEFAULT NULL, n int DEFAULT 1 + 2, o text DEFAULT lower('ABC'), p timestamptz DEFAULT '2020-01-01 00:00:00+00', q interval DEFAULT '1 day', r bigint DEFAULT 9999999999, s real DEFAULT 1.5, t char(3) DEFAULT 'ab', u timestamptz(3) DEFAULT CURRENT_TIMESTAMP(3), v time DEFAULT LOCALTIME, w bytea DEFAULT '\xdead', x timestamp DEFAULT (now() AT TIME ZONE 'utc'), y text DEFAULT CASE WHEN 1 > 0 THEN 'p' ELSE 'n' END, z bigint DEFAULT (extract(epoch from now()) * 1000)::bigint);
SELECT column_name, column_default FROM information_schema.columns WHERE table_schema = current_schema AND table_name = 'parts' ORDER BY ordinal_position;
CREATE TABLE parts_checked (a int CHECK (a > 0 AND a < 10 OR a IS NULL), b text CHECK (b IN ('x','y')), c text CHECK (c ~ '^[a-z]+$' AND length(c) BETWEEN 1 AND 5), d int[] CHECK (array_length(d, 1) <= 3), e numeric CHECK (e::int % 2 = 0), f text COLLATE "C" CHECK (f LIKE 'a%' OR f ILIKE 'b%' OR NOT f = ''));
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'parts_checked'::regclass ORDER BY 1;
-- An array is one argument, unless VARIADIC stands before it.
CREATE TABLE spread (path text[], a jsonb DEFAULT jsonb_build_object('roles', ARRAY['user']), b text DEFAULT concat(VARIADIC ARRAY[[1, 2], [3, 4]]), c int GENERATED ALWAYS AS (num_nonnulls(VARIADIC path)) STORED, CHECK (jsonb_extract_path_text(a, VARIADIC path) = jsonb_extract_path_text(a, 'roles', '0')));
INSERT INTO spread VALUES ('{roles,0}') RETURNING *;
CREATE VIEW spread_out AS SELECT concat_ws('/', VARIADIC path) AS a, concat_ws('/', path) AS b, json_build_array(ARRAY[c, 1])::text AS c, format('%s', VARIADIC ARRAY[c]) AS d FROM spread;
SELECT * FROM spread_out;
-- Beside char, a list of varchar is one of char, whose last blanks do not count.
CREATE TABLE padded (c char(3), found bool GENERATED ALWAYS AS (c IN ('a '::varchar, 'b'::varchar)) STORED);
INSERT INTO padded VALUES ('a') RETURNING *;
-- Each WHEN compares in a type of its own.
CREATE TABLE whens (b int8, which int GENERATED ALWAYS AS (CASE b WHEN 1::float8 THEN 1 WHEN 9007199254740992 THEN 2 ELSE 3 END) STORED);
INSERT INTO whens VALUES (1), (9007199254740992), (9007199254740993) RETURNING *;
-- This field is a keyword.
CREATE TABLE decades (d date CHECK (extract('dec' FROM d) = 202));
INSERT INTO decades VALUES ('2020-01-02');
-- An apostrophe in a name begins no constant.
CREATE TYPE answer AS ENUM ('yes', 'no');
CREATE TABLE asked ("it's" answer CHECK ("it's" <> 'no'));
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'asked'::regclass;
-- Checks may use what indexes may not.
CREATE TYPE span AS (low int, high int);
CREATE DOMAIN digit AS int;
CREATE TABLE spans (s span CHECK ((s).low > 0), d int CHECK (d::digit IS NOT NULL), tenant text CHECK (tenant = current_setting('app.tenant')));
SELECT pg_get_constraintdef(oid, true), pg_get_expr(conbin, conrelid, true) FROM pg_constraint WHERE conrelid = 'spans'::regclass;
-- Constants are shown as the session would read them.
CREATE TABLE slashed ("a\b" text CHECK ("a\b" ~ '^\d''\d$'));
SET standard_conforming_strings = off;
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'slashed'::regclass;
INSERT INTO slashed VALUES ('1''2');
RESET standard_conforming_strings;

-- These are two calls.
select max(concat(variadic a)), max(concat(a)) from (values (array['x', 'y'])) v (a);
