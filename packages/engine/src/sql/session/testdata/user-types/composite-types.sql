-- What clients are told of definitions, and of what stands in their way.
CREATE TYPE mood AS ENUM ('sad', 'ok');
CREATE TYPE pair AS (a int, b text);
CREATE TYPE pair AS (a int);
CREATE TYPE twice AS (a int, a text);
CREATE TYPE lost AS (a nowhere);
CREATE TYPE pseudo AS (a record);
CREATE TYPE deep AS (p pair, m mood, list pair[]);
CREATE TABLE held (id int PRIMARY KEY, p pair, ps pair[], d deep);
INSERT INTO held VALUES (1, '(1,x)', '{"(2,y)"}', '("(3,z)",ok,)');

-- Values.
SELECT '1,x)'::pair;
SELECT '(1)'::pair;
SELECT '(1,2,3)'::pair;
SELECT '(1,"x)'::pair;
SELECT '(1,x)y'::pair;
SELECT '(one,x)'::pair;
SELECT '(,glad,)'::deep;
SELECT ROW(1)::pair;
SELECT ROW(1, 2, 3)::pair;
SELECT ROW('2020-01-01'::date, 'x')::pair;
SELECT 1::pair;
SELECT ('(1,x)'::pair).c;
SELECT (id).a FROM held;
UPDATE held SET p.c = 1;
UPDATE held SET id.a = 1;
UPDATE held SET p.a = 'x'::text;
UPDATE held SET p.a = DEFAULT;
UPDATE held SET p = 5;
INSERT INTO held (id, p.c) VALUES (7, 'six');

-- Changes.
ALTER TYPE pair ADD ATTRIBUTE a int;
ALTER TYPE pair DROP ATTRIBUTE z;
ALTER TYPE pair DROP ATTRIBUTE IF EXISTS z;
ALTER TYPE pair RENAME ATTRIBUTE z TO y;
ALTER TYPE pair RENAME ATTRIBUTE a TO b;
ALTER TYPE pair ADD ATTRIBUTE d deep;
ALTER TYPE mood ADD ATTRIBUTE x int;
ALTER TYPE held ADD ATTRIBUTE x int;
ALTER TABLE pair ADD COLUMN x int;
ALTER TABLE pair RENAME TO other;
-- Of several such columns PostgreSQL names any, so there is one at a time.
CREATE TABLE rows_of (hs held[]);
ALTER TABLE held ALTER id TYPE bigint;
ALTER TABLE rows_of DROP hs, ADD h held;
ALTER TABLE held ADD COLUMN h held;
ALTER TABLE held ADD COLUMN r rows_of[];
ALTER TABLE held ADD COLUMN n int DEFAULT 5;
ALTER TABLE held ALTER id TYPE bigint;

-- A type is a relation as well.
SELECT * FROM pair;
INSERT INTO pair VALUES (1);
DROP TABLE pair;
DROP VIEW pair;
CREATE TABLE pair (a int);
COMMENT ON COLUMN pair.z IS 'none';

-- DROP.
CREATE VIEW seen AS SELECT id, ROW(1, 'x')::pair AS p FROM held;
SELECT pg_get_viewdef('seen'::regclass);
DROP TYPE held;
DROP TABLE held;
DROP TYPE pair;
DROP TYPE mood CASCADE;
DROP TYPE pair CASCADE;
DROP TABLE held CASCADE;
DROP TYPE pair;

-- Views of rows and fields.
CREATE TYPE size AS (x int, y int);
CREATE TABLE crate (s size, ss size[], n int);
INSERT INTO crate VALUES ('(1,2)', '{"(3,4)"}', 5);
CREATE VIEW fields AS SELECT (s).*, (s).y + 1 AS more, ss[1].x AS first, s FROM crate WHERE ss[1].x = 3;
CREATE VIEW whole AS SELECT crate, row_to_json(crate) AS j, (array_agg(s) OVER ())[1].x AS a FROM crate;
SELECT pg_get_viewdef('fields'::regclass), pg_get_viewdef('fields'::regclass, true);
SELECT pg_get_viewdef('whole'::regclass), pg_get_viewdef('whole'::regclass, true);
ALTER TABLE crate ADD COLUMN later int;
ALTER TYPE size ADD ATTRIBUTE z int;
SELECT * FROM fields;
SELECT * FROM whole;
UPDATE fields SET s.x = 9;
SELECT (crate).s, (crate).later FROM whole;
