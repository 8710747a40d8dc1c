-- Casts to a length keep the literal, and calls the names of their arguments, where definitions are stored.
CREATE TABLE t (a interval DEFAULT make_interval(days => 1), b interval DEFAULT make_interval(1, 2, mins => 3 + 4, days => 5), c interval DEFAULT make_interval(1, 2), d interval DEFAULT make_interval(),
 n1 numeric DEFAULT 0.01::numeric(20,1), n2 numeric DEFAULT 10::numeric(20,1), n3 numeric DEFAULT -1.5::numeric(20,1), n4 numeric DEFAULT '-1.5'::numeric(20,1), n5 text DEFAULT 'abcdef'::varchar(3), n6 text DEFAULT 'abcdef'::char(3), n7 text DEFAULT 'abcdef'::text::varchar(3),
 n8 text DEFAULT '12:34:56.789'::time(1), n9 timestamptz DEFAULT '2020-01-01 12:34:56.789+00'::timestamptz(2), n10 interval DEFAULT '1.234 s'::interval(1), n11 interval DEFAULT '1 day 2 hours'::interval day, n12 bit(4) DEFAULT '101'::bit(4), n13 bit(4) DEFAULT 5::bit(4), n14 varbit DEFAULT '10101'::varbit(3), n15 text DEFAULT NULL::varchar(3), n16 float8 DEFAULT 1.55::numeric(3,1), n17 int DEFAULT 7::numeric(3,1), n18 numeric(20,1) DEFAULT 0.01::numeric(20,1), n19 numeric(5,1) DEFAULT 0.01::numeric(20,1), n20 text[] DEFAULT '{abcdef,g}'::varchar(3)[], n22 varchar(2) DEFAULT 'abcdef'::varchar(2), n23 text DEFAULT 'a'::name, n24 numeric DEFAULT 1e5::numeric(10,1), n25 numeric DEFAULT 'NaN'::numeric(4,1), n26 timestamp(0) DEFAULT '2020-01-01 12:34:56.789', n27 varchar(3) DEFAULT 'abc', n28 char DEFAULT 'a', n29 numeric(5,1) DEFAULT 0.01, n30 text DEFAULT cast('abc' AS char), n31 numeric(5,1) DEFAULT 5);
SELECT column_name, column_default FROM information_schema.columns WHERE table_name = 't' AND table_schema = current_schema() ORDER BY ordinal_position;
INSERT INTO t DEFAULT VALUES RETURNING *;
CREATE VIEW v AS SELECT '0.01'::numeric(20,1) a, 'abcdef'::varchar(3) b, make_interval(days => 1) c, 1 d, 'abc'::char(2) e, numeric(5,1) '1.25' f, -1.5::numeric(5,1) g, (-1.5)::numeric(5,1) h FROM t WHERE n1 = 0.01::numeric(20,1) AND n5 IN ('abcd'::varchar(3), 'x');
SELECT pg_get_viewdef('v'::regclass), pg_get_viewdef('v'::regclass, true);
SELECT * FROM v;
-- A cast to the bare type takes length and precision from a result, and so from a table that is made of it.
CREATE TABLE limited (name varchar(3), price numeric(4,1), at timestamp(0), tags varchar(1)[]);
INSERT INTO limited VALUES ('one', 1.5, '2020-01-01', '{a}');
CREATE TABLE unlimited AS SELECT DISTINCT name::varchar, price::numeric, at::timestamp, tags::varchar[], name::varchar(3) AS kept FROM limited ORDER BY name::varchar;
INSERT INTO unlimited VALUES ('three', 1.25, '2020-01-01 00:00:00.4', '{ab}') RETURNING *;
SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'unlimited'::regclass AND attnum > 0;
-- The modifier is gone for whatever is made of the cast, too.
CREATE TABLE with_limits (price numeric(8,2), code varchar(5), codes varchar(3)[]);
INSERT INTO with_limits VALUES (1.25, 'abc', '{a}');
CREATE TABLE of_casts AS SELECT coalesce(price, price::numeric) a, CASE WHEN price > 0 THEN price::numeric ELSE price END b,
  greatest(price::numeric, price) c, ARRAY[code::varchar] d, (codes::varchar[])[1] e, code::varchar COLLATE "C" f,
  price::numeric::numeric(8,2) g, coalesce(price, price) h, v.column1 i
  FROM with_limits, (VALUES (1.5::numeric(3,1)::numeric)) v GROUP BY price, code, codes, v.column1;
SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'of_casts'::regclass AND attnum > 0 ORDER BY 1;
INSERT INTO of_casts (a, f, g) VALUES (1.234, 'longer than five', 1.234) RETURNING a, f, g;
CREATE UNIQUE INDEX ON with_limits (coalesce(price::numeric, price));
INSERT INTO with_limits VALUES (1.25) ON CONFLICT (coalesce(price::numeric, price)) DO NOTHING;
