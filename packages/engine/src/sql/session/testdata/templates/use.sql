-- What the catalogs say.
SELECT n.nspname, c.relname, c.relkind, obj_description(c.oid, 'pg_class')
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE n.nspname IN ('public', 'stock');
SELECT attrelid::regclass, attname, attnum, format_type(atttypid, atttypmod), attnotnull, attidentity,
  attgenerated, pg_get_expr(adbin, adrelid), col_description(attrelid, attnum)
FROM pg_attribute LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
JOIN pg_class c ON c.oid = attrelid
WHERE relnamespace IN ('public'::regnamespace, 'stock'::regnamespace) AND relkind IN ('r', 'v', 'm', 'c')
  AND attnum > 0 AND NOT attisdropped AND attname <> 'pointer';
SELECT conname, conrelid::regclass, contypid::regtype, conindid::regclass, pg_get_constraintdef(oid),
  obj_description(oid, 'pg_constraint')
FROM pg_constraint WHERE connamespace IN ('public'::regnamespace, 'stock'::regnamespace);
SELECT indexdef FROM pg_indexes WHERE schemaname IN ('public', 'stock');
SELECT pg_get_viewdef('glad'), pg_get_viewdef('owners'), pg_get_viewdef('counts');
SELECT extname, extnamespace::regnamespace FROM pg_extension WHERE extname <> 'plpgsql';
SELECT enumtypid::regtype, enumlabel, obj_description(enumtypid, 'pg_type') FROM pg_enum;
SELECT obj_description('stock'::regnamespace, 'pg_namespace');
SELECT sequencename, data_type, start_value, increment_by, cycle, last_value FROM pg_sequences;
SELECT pg_get_serial_sequence('people', 'id'), pg_get_serial_sequence('stock.items', 'id');
-- The rows, also by each index.
TABLE people;
TABLE stock.items;
TABLE diaries;
TABLE shapes;
TABLE drawings;
SELECT * FROM pointers ORDER BY relation;
TABLE glad;
TABLE owners;
TABLE fields;
TABLE counts;
TABLE later;
SELECT name FROM people WHERE name = 'ANN';
SELECT name FROM people WHERE boss = 1 AND mood = 'sad';
SELECT name FROM people WHERE moods @> '{glad}';
SELECT id FROM stock.items WHERE facts @> '{"n": 3}';
SELECT id FROM stock.items WHERE label LIKE '%em 12%';
SELECT number FROM diaries WHERE felt = '(sad,{glad},3)'::stock.feeling;
SELECT (diary).felt.mood, (diary).earlier[1] = '(sad,{},5)'::stock.feeling FROM diaries WHERE number = 1;
SELECT type FROM pointers WHERE relation = 'people'::regclass;
SELECT relation FROM pointers WHERE type = 'people'::regtype AND relation <> 'people'::regclass;
SELECT count(*) FROM drawings JOIN shapes s ON shape = s;
-- Defaults, sequences and constraints.
INSERT INTO people (name) VALUES ('Eve') RETURNING *;
INSERT INTO stock.items (owner, place) VALUES ('eve', 99) RETURNING *;
INSERT INTO pointers DEFAULT VALUES RETURNING *;
INSERT INTO diaries (felt) VALUES ('(sad,,1)') RETURNING *;
SELECT nextval('unused'), nextval('stock.placed'), nextval('stock.placed'), nextval('stock.placed');
INSERT INTO shapes VALUES ('it''s fine', 5);
INSERT INTO glad (name) VALUES ('Fay') RETURNING *;
UPDATE glad SET mood = 'it''s fine' WHERE name = 'Fay';
UPDATE people SET name = 'BOB' WHERE name = 'Cy';
UPDATE people SET name = 'Anton' WHERE name = 'Bob';
UPDATE people SET mood = 'sad' WHERE name = 'Bob';
UPDATE people SET cheer = 'sad';
UPDATE people SET levels = '{100}';
UPDATE people SET boss = 77 WHERE name = 'Bob';
UPDATE stock.items SET place = 3 WHERE place = 2;
UPDATE stock.items SET place = 0 WHERE place = 2;
INSERT INTO diaries (felt) VALUES ('(glad,,9)');
INSERT INTO pointers (relation) VALUES ('people') ON CONFLICT DO NOTHING;
INSERT INTO pointers (relation, note) VALUES ('diaries', '');
DELETE FROM people WHERE name = 'Bob';
SELECT owner, count(*) FROM stock.items GROUP BY owner;
REFRESH MATERIALIZED VIEW counts;
REFRESH MATERIALIZED VIEW later;
SELECT * FROM counts, later;
-- Schema changes, and what depends on what.
ALTER TYPE mood RENAME VALUE 'glad' TO 'happy';
ALTER TYPE pointer ADD ATTRIBUTE more int;
SELECT diary, usual, pointer FROM diaries, pointers;
DROP SEQUENCE tickets;
DROP TABLE shapes;
DROP VIEW glad;
ALTER TABLE people DROP CONSTRAINT people_name_key;
DROP TABLE stock.items CASCADE;
SELECT sequencename FROM pg_sequences;
