-- How PostgreSQL writes what it stores of a query: calls in the words of SQL, literals where any type will do, tests for null.
CREATE TABLE t (a text, ts timestamp, d date, b bytea, bt bit(5));
CREATE VIEW v AS SELECT substring(a FROM 'x') k1, substring(a FROM 'x' FOR '#') k2, substring(a SIMILAR 'x' ESCAPE '#') k3, substring(a, 'x') k4, substring(a, 1, 2) k5, substring(a || 'x' FROM 1 + 2) k6,
 (a IS NORMALIZED) k7, (a IS NFD NORMALIZED) k8, (a IS NOT NFKC NORMALIZED) k9, normalize(a) k10, normalize(a, NFC) k11, normalize(a || 'b', NFD) k12,
 (ts, ts) OVERLAPS (ts, ts) k13, (ts, interval '1 day') OVERLAPS (ts, ts + interval '1 day') k14, overlaps(ts, ts, ts, ts) k15,
 ts AT TIME ZONE 'UTC' k16, timezone('UTC', ts) k17, (ts + interval '1 day') AT TIME ZONE ('U' || 'TC') k18,
 position('a' in a) k19, strpos(a, 'a') k20, pg_catalog.position(a, 'a') k21, trim(a) k22, btrim(a) k23, trim(a from a) k24, trim(trailing from a) k25, trim(a, 'x') k26, trim(both 'x' from b) k26b,
 overlay(a placing 'x' from 1) k27, overlay(bt placing B'1' from 1) k28, substring(bt from 2 for 1) k29, extract(year from ts) k30, pg_catalog.extract('year', ts) k31, extract('year' from d) k32, extract(epoch from ts - ts) k33, a SIMILAR TO 'x%' k34, a NOT SIMILAR TO 'x' ESCAPE '#' k35, 'x' IS NULL k36, NULL IS NULL k37, a IS DISTINCT FROM NULL k38, t IS NOT DISTINCT FROM NULL k39, ROW(a, ts) IS DISTINCT FROM NULL k40,
 NOT ((ts, ts) OVERLAPS (ts, ts)) k41, xmlexists IS NULL k42 FROM t, (VALUES (1)) x (xmlexists);
SELECT pg_get_viewdef('v'::regclass);
SELECT pg_get_viewdef('v'::regclass, true);
CREATE TABLE r (a int, b text, j json);
ALTER TABLE r ADD t1 text DEFAULT "left"('ab' || current_user, 5);
ALTER TABLE r ADD t2 text DEFAULT substring('x_y' FROM '[a-m]+');
ALTER TABLE r ADD t3 text DEFAULT substring('x_y' FROM 2 FOR 1);
ALTER TABLE r ADD t4 text DEFAULT substring('x_y' FROM 2);
ALTER TABLE r ADD t5 text DEFAULT substring('x_y' FOR 2);
ALTER TABLE r ADD t6 text DEFAULT substring('x_y' SIMILAR 'a#"%#"' ESCAPE '#');
ALTER TABLE r ADD t7 text DEFAULT substring('x_y' FROM 'a' FOR '#');
ALTER TABLE r ADD t8 bytea DEFAULT substring('x_y'::bytea FROM 1 FOR 2);
ALTER TABLE r ADD t9 text DEFAULT position('a' IN 'cab');
ALTER TABLE r ADD t10 text DEFAULT overlay('abc' PLACING 'x' FROM 1 FOR 2);
ALTER TABLE r ADD t11 text DEFAULT trim('abc');
ALTER TABLE r ADD t12 text DEFAULT trim(both 'x' from 'abc');
ALTER TABLE r ADD t13 bytea DEFAULT trim(both 'x'::bytea from 'abc'::bytea);
ALTER TABLE r ADD t14 text DEFAULT normalize('abc');
ALTER TABLE r ADD t15 text DEFAULT normalize('abc', nfd);
ALTER TABLE r ADD t20 timestamp DEFAULT timezone('UTC', '2020-01-01'::timestamptz);
ALTER TABLE r ADD t21 int DEFAULT extract(year FROM '2020-01-01'::date);
ALTER TABLE r ADD t22 int DEFAULT date_part('year', '2020-01-01'::date);
ALTER TABLE r ADD t24 text DEFAULT format('%s|%s', 'b c', 'x'::text, 1, NULL);
ALTER TABLE r ADD t25 text DEFAULT concat('b c', 'x'::varchar, 1, NULL);
ALTER TABLE r ADD t26 text DEFAULT concat_ws(',', 'b c', NULL::text);
ALTER TABLE r ADD t27 json DEFAULT json_build_array('b c', NULL::text);
ALTER TABLE r ADD t28 json DEFAULT json_build_object('b c', NULL, 'd', 'e');
ALTER TABLE r ADD t29 float4 DEFAULT NULL::float8;
ALTER TABLE r ADD t30 varchar(5) DEFAULT NULL::text;
ALTER TABLE r ADD t31 varchar(5) DEFAULT NULL::varchar;
ALTER TABLE r ADD t32 int DEFAULT NULL::int8;
ALTER TABLE r ADD t33 int DEFAULT NULL::int;
ALTER TABLE r ADD t34 int DEFAULT (NULL);
ALTER TABLE r ADD t35 numeric(5,2) DEFAULT NULL::numeric;
ALTER TABLE r ADD t36 numeric(5,2) DEFAULT NULL::numeric(5,2);
ALTER TABLE r ADD t37 text DEFAULT pg_typeof('x');
ALTER TABLE r ADD t38 int DEFAULT pg_column_size('x');
ALTER TABLE r ADD t39 text DEFAULT quote_literal('x');
ALTER TABLE r ADD t40 text DEFAULT to_json('x'::text);
ALTER TABLE r ADD t41 int DEFAULT num_nulls('x', NULL, 1);
ALTER TABLE r ADD t42 numeric(5,2) DEFAULT NULL::int;
ALTER TABLE r ADD t43 text DEFAULT NULL::int;
ALTER TABLE r ADD t44 text DEFAULT NULL::varchar(3);
ALTER TABLE r ADD t45 varchar(3) DEFAULT NULL::varchar(3);
ALTER TABLE r ADD t46 date DEFAULT NULL::timestamp;
ALTER TABLE r ADD t47 numeric(5,2) DEFAULT NULL::float8;
ALTER TABLE r ADD t48 varchar(3) DEFAULT NULL::varchar(4);
ALTER TABLE r ADD t49 varchar(3) DEFAULT '1'::varchar(4);
ALTER TABLE r ADD t50 varchar DEFAULT '1'::text;
ALTER TABLE r ADD t51 char(3) DEFAULT NULL::text;
SELECT column_name, column_default FROM information_schema.columns WHERE table_name = 'r' AND table_schema = current_schema() ORDER BY ordinal_position;
-- CASE begins a line, also behind the words of a function.
CREATE TABLE cased (
  a int DEFAULT EXTRACT(month FROM CASE WHEN true THEN date '2020-02-29' END),
  b text DEFAULT TRIM(BOTH CASE WHEN true THEN 'a' END FROM CASE WHEN true THEN 'b' END),
  c text DEFAULT SUBSTRING('abc' FROM CASE WHEN true THEN 1 END FOR CASE WHEN true THEN 2 END),
  d timestamp DEFAULT now() AT TIME ZONE CASE WHEN true THEN 'UTC' END,
  e bool DEFAULT (now(), CASE WHEN true THEN now() END) OVERLAPS (now(), now())
);
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'cased'::regclass ORDER BY adnum;
