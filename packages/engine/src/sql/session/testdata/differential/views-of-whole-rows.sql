CREATE TABLE people (id int PRIMARY KEY, name text, age int, town text, fax text, zip int);
CREATE TABLE pets (owner int, kind text, legs int);
CREATE TYPE pet AS (owner int, kind text, legs int);
INSERT INTO people VALUES (1, 'Ann', 30, 'York', '123', 7), (2, 'Bob', 40, 'Hull', NULL, 8);
INSERT INTO pets VALUES (1, 'cat', 4);

-- The row follows its table.
CREATE VIEW documents AS SELECT id, to_jsonb(people) AS document FROM people;
CREATE VIEW owners AS SELECT p.id, count(t.*) AS pets, json_agg(t) AS kinds FROM people p LEFT JOIN pets t ON t.owner = p.id GROUP BY p.id;
CREATE MATERIALIZED VIEW copies AS SELECT row_to_json(p)::text AS document FROM people p;
ALTER TABLE people DROP fax;
ALTER TABLE people ALTER zip TYPE text;
SELECT * FROM documents ORDER BY id;
REFRESH MATERIALIZED VIEW copies;
SELECT * FROM copies ORDER BY 1;

-- A field that is taken out of it is needed, and may get another name.
CREATE VIEW names AS SELECT (people.*).name, (people).age FROM people;
CREATE VIEW towns AS SELECT (s.person).town FROM (SELECT people AS person FROM people) s;
ALTER TABLE people DROP name;
ALTER TABLE people ALTER age TYPE bigint;
ALTER TABLE people DROP town;
ALTER TABLE people RENAME name TO called;
SELECT * FROM names ORDER BY 1;
SELECT pg_get_viewdef('names');
SELECT (p.*).nothing FROM people p;

-- So are the columns of a row that is spelled out.
CREATE VIEW typed AS SELECT ROW(pets.*)::pet FROM pets;
ALTER TABLE pets DROP legs;
DROP VIEW typed;
CREATE VIEW legs AS SELECT (pets.*).legs FROM people LEFT JOIN pets ON owner = id;
ALTER TABLE pets DROP legs;
DROP VIEW legs;
ALTER TABLE pets DROP legs;
SELECT * FROM owners ORDER BY id;
SELECT pg_get_viewdef('owners');
DROP TABLE pets;
