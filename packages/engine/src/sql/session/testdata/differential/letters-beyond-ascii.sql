-- A name without quotes loses only its ASCII capitals, in a statement and in a text that names an object.
CREATE TABLE Äpfel (Größe serial PRIMARY KEY, Übrig text);
CREATE TABLE Заказы (Номер int PRIMARY KEY);
CREATE TABLE заказы (другой int);
CREATE INDEX Индекс ON Заказы (Номер DESC);
CREATE TYPE État AS ENUM ('prêt');
CREATE DOMAIN Été AS int;
CREATE VIEW Überblick AS SELECT Größe, Übrig FROM Äpfel;
SELECT 'Äpfel'::regclass, 'ÄPFEL'::regclass, to_regclass('äpfel'), 'Заказы'::regclass, 'заказы'::regclass, 'Индекс'::regclass;
SELECT attname FROM pg_attribute WHERE attrelid = 'Заказы'::regclass AND attnum > 0;
SELECT 'État'::regtype, 'État[]'::regtype, to_regtype('état'), 'Été'::regtype, pg_typeof('prêt'::État);
SELECT nextval('Äpfel_größe_seq'), currval('ÄPFEL_größe_SEQ');
SELECT right(pg_get_serial_sequence('Äpfel', 'größe'), 18);
SELECT has_table_privilege('Äpfel', 'SELECT'), has_column_privilege('Äpfel', 'Übrig', 'SELECT'), has_type_privilege('État', 'USAGE');
SELECT pg_get_viewdef('Überblick') LIKE '%"Übrig"%', pg_relation_size('Заказы') >= 0;
SELECT parse_ident('Äpfel.ÜBRIG'), quote_ident('Äpfel'), quote_ident('äpfel');
CREATE TABLE drawn (n bigint DEFAULT nextval('Äpfel_größe_seq'));
INSERT INTO drawn DEFAULT VALUES RETURNING n;
BEGIN;
CREATE SCHEMA Öffentlich;
SELECT 'Öffentlich'::regnamespace, to_regnamespace('öffentlich');
SELECT set_config('search_path', 'ÖFFENTLICH', true), current_schema();
SET LOCAL search_path = Öffentlich;
SELECT current_schema();
ROLLBACK;
-- Other letters are no keywords of a pattern, whatever their capitals are.
SELECT to_char(timestamp '2020-02-29 10:11:12', 'ß ßß ſſ ıw ıd Maß HH24 ﬀ1');
SELECT to_date('ſep 2020', 'mon YYYY');
SELECT to_char(12.5, '99.9 ſ ß');
-- A value of a composite type has its names from the catalog.
CREATE TYPE Maß AS (Länge int, Höhe text);
CREATE TABLE Kisten (id int PRIMARY KEY, Außen Maß);
INSERT INTO Kisten VALUES (1, (2, 'hoch'));
ALTER TYPE Maß ADD ATTRIBUTE Tiefe int;
SELECT row_to_json(Außen, true), row_to_json(Außen, false), array_to_json(ARRAY[Außen, Außen], true) FROM Kisten;
