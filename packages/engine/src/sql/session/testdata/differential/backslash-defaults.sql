-- Schema tools read defaults with patterns that know no E'…'.
CREATE TYPE separator AS ENUM ('\', 'it''s');
CREATE TYPE located AS (place text, n int);
CREATE TABLE paths (s separator DEFAULT '\' CHECK (s <> '\' OR s <> 'it''s'), many separator[] DEFAULT '{"\\"}', l located DEFAULT '("a\\b",1)', t text DEFAULT '\');
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'paths'::regclass ORDER BY adnum;
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'paths'::regclass;
INSERT INTO paths DEFAULT VALUES RETURNING *;
