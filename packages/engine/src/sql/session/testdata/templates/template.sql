-- Every kind of object, and every place where an oid is stored.
CREATE SCHEMA stock;
COMMENT ON SCHEMA stock IS 'goods';
CREATE EXTENSION citext;
CREATE EXTENSION hstore;
CREATE EXTENSION pg_trgm SCHEMA stock;
CREATE TYPE mood AS ENUM ('sad', 'glad');
ALTER TYPE mood ADD VALUE 'it''s fine' BEFORE 'glad';
COMMENT ON TYPE mood IS 'of people';
CREATE DOMAIN positive AS int NOT NULL DEFAULT 1 CHECK (VALUE > 0);
CREATE DOMAIN small AS positive CONSTRAINT below CHECK (VALUE::text <> '100');
COMMENT ON CONSTRAINT below ON DOMAIN small IS 'not round';
CREATE DOMAIN cheer AS mood DEFAULT 'glad' CHECK (VALUE <> 'sad');
CREATE TYPE stock.feeling AS (mood mood, gone int, moods mood[], level small);
ALTER TYPE stock.feeling DROP ATTRIBUTE gone;
CREATE TYPE diary AS (day date, felt stock.feeling, earlier stock.feeling[]);
CREATE TYPE pointer AS (note text, relation regclass, types regtype[]);
CREATE SEQUENCE tickets START 100 INCREMENT 5;
CREATE SEQUENCE unused START 7;
CREATE SEQUENCE stock.placed AS smallint CYCLE MAXVALUE 50;
COMMENT ON SEQUENCE tickets IS 'in fives';
SELECT setval('stock.placed', 49, false);
CREATE DOMAIN ticket AS bigint DEFAULT nextval('tickets');
CREATE TABLE people (
  id serial PRIMARY KEY,
  dropped text,
  name citext NOT NULL UNIQUE,
  mood mood NOT NULL DEFAULT 'glad',
  moods mood[] DEFAULT '{sad}',
  cheer cheer,
  levels small[],
  ticket ticket,
  boss int REFERENCES people ON DELETE SET NULL,
  is_glad boolean GENERATED ALWAYS AS (mood = 'glad') STORED,
  tags hstore,
  CONSTRAINT not_both CHECK (mood <> 'sad' OR boss IS NOT NULL)
);
INSERT INTO people (name, levels, tags) VALUES ('Ann', '{1,2}', 'a=>1'), ('Bob', NULL, NULL);
INSERT INTO people (name, mood, moods, boss) VALUES ('Cy', 'sad', '{glad,"it''s fine"}', 1);
ALTER TABLE people DROP COLUMN dropped;
CREATE INDEX people_sad ON people (boss DESC) WHERE mood = 'sad';
CREATE UNIQUE INDEX people_initial ON people (left(name::text, 2), (mood = 'glad'));
CREATE INDEX people_moods ON people USING gin (moods);
COMMENT ON TABLE people IS 'all of them';
COMMENT ON COLUMN people.mood IS 'today';
COMMENT ON INDEX people_sad IS 'few';
COMMENT ON CONSTRAINT not_both ON people IS 'somebody cares';
CREATE TABLE stock.items (
  id bigint GENERATED ALWAYS AS IDENTITY (START 10) PRIMARY KEY,
  owner citext REFERENCES people (name) ON DELETE CASCADE ON UPDATE CASCADE,
  place int UNIQUE DEFERRABLE INITIALLY DEFERRED,
  label text,
  facts jsonb
);
CREATE INDEX ON stock.items USING gin (facts);
CREATE INDEX ON stock.items USING gin (label stock.gin_trgm_ops);
INSERT INTO stock.items (owner, place, label, facts)
SELECT (ARRAY['Ann', 'Bob', 'Cy'])[n % 3 + 1], n, 'item ' || n, jsonb_build_object('n', n % 7)
FROM generate_series(1, 40) n;
ALTER TABLE stock.items ADD CONSTRAINT late CHECK (place > 1) NOT VALID;
CREATE TABLE diaries (felt stock.feeling PRIMARY KEY, diary diary, n int);
CREATE INDEX diaries_n ON diaries (n) INCLUDE (diary);
INSERT INTO diaries VALUES
  ('(sad,"{glad}",3)', ROW('2020-01-01', '(glad,,4)', ARRAY['(sad,{},5)'::stock.feeling]), 1),
  ('(glad,,9)', NULL, 2);
ALTER TABLE diaries ADD COLUMN usual stock.feeling DEFAULT '(glad,{sad},2)';
CREATE TABLE shapes (mood mood, sides int);
CREATE TABLE drawings (shape shapes, shapes shapes[]);
INSERT INTO shapes VALUES ('sad', 3), ('sad', 3), ('glad', 4);
INSERT INTO drawings SELECT s, ARRAY[s, s] FROM shapes s;
CREATE TABLE pointers (
  relation regclass PRIMARY KEY DEFAULT 'shapes',
  type regtype DEFAULT 'mood[]',
  schema regnamespace,
  relations regclass[] DEFAULT '{people,pg_class}',
  pointer pointer DEFAULT '("it''s 16390",people,"{small,integer}")',
  note text DEFAULT 'pg_type."500016390" ''16390''::regclass',
  CHECK (relation <> 'diaries'::regclass)
);
CREATE INDEX ON pointers (type) WHERE relation <> 'people'::regclass;
INSERT INTO pointers (relation, type, schema) VALUES
  ('people', 'cheer', 'stock'), ('people_sad', 'people', 'public'), ('tickets', 'int', 'pg_catalog');
ALTER TABLE pointers ADD COLUMN added regclass DEFAULT 'stock.items';
CREATE VIEW glad AS SELECT id, name, mood FROM people WHERE mood = 'glad' WITH CHECK OPTION;
ALTER VIEW glad ALTER mood SET DEFAULT 'glad'::mood;
COMMENT ON VIEW glad IS 'not sad';
CREATE VIEW owners AS
SELECT g AS whole, count(*)::int::positive AS items, 'people'::regclass AS source
FROM glad g JOIN stock.items i ON i.owner = g.name GROUP BY g;
CREATE VIEW fields AS
SELECT (d.felt).mood, r.m FROM diaries d, jsonb_to_record('{"m": "sad"}') AS r (m mood);
CREATE MATERIALIZED VIEW counts AS SELECT mood, count(*) AS n FROM people GROUP BY mood;
CREATE UNIQUE INDEX ON counts (mood);
CREATE MATERIALIZED VIEW later AS SELECT name FROM glad WITH NO DATA;
INSERT INTO people (name) VALUES ('Dee');
ALTER TABLE diaries RENAME n TO number;
