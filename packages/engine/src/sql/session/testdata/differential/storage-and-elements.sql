-- Clauses about storage, which dumps and migration tools write, and schemas that are made with what is in them.
CREATE TABLE kept (id int PRIMARY KEY, body text) TABLESPACE pg_default;
CREATE TABLE lost (id int) TABLESPACE fast;
CREATE TABLE lost (id int) TABLESPACE pg_global;
CREATE UNLOGGED TABLE quick (id int);
INSERT INTO quick VALUES (1);
CREATE INDEX kept_body ON kept (body) TABLESPACE pg_default;
CREATE INDEX lost_body ON kept (body) TABLESPACE fast;
ALTER TABLE kept ALTER body SET STATISTICS 100;
ALTER TABLE kept ALTER body SET STORAGE EXTERNAL, ALTER body SET NOT NULL;
ALTER TABLE kept ALTER nobody SET STATISTICS 100;
ALTER TABLE kept REPLICA IDENTITY FULL;
ALTER TABLE kept CLUSTER ON kept_body;
ALTER TABLE kept CLUSTER ON nothing;
ALTER TABLE kept SET WITHOUT CLUSTER;
ALTER TABLE quick SET LOGGED;
SELECT attnotnull FROM pg_attribute WHERE attrelid = 'kept'::regclass AND attname = 'body';
CHECKPOINT;

CREATE SCHEMA stock
  CREATE INDEX places_name ON places (name)
  CREATE TABLE items (id int PRIMARY KEY, place int REFERENCES places, number int DEFAULT nextval('numbers'))
  CREATE TABLE places (id int PRIMARY KEY, name text)
  CREATE SEQUENCE numbers START 5;
CREATE SCHEMA stock
  CREATE TABLE places (id int PRIMARY KEY, name text)
  CREATE TABLE items (id int PRIMARY KEY, place int REFERENCES places, number int DEFAULT nextval('numbers'))
  CREATE INDEX places_name ON places (name)
  CREATE SEQUENCE numbers START 5;
INSERT INTO stock.places VALUES (1, 'shelf');
INSERT INTO stock.items (id, place) VALUES (1, 1) RETURNING *;
INSERT INTO stock.items (id, place) VALUES (2, 2);
SELECT indexname FROM pg_indexes WHERE schemaname = 'stock' ORDER BY 1;
SELECT * FROM places;
CREATE SCHEMA other CREATE TABLE stock.more (id int);
SELECT count(*) FROM pg_namespace WHERE nspname = 'other';
CREATE SCHEMA IF NOT EXISTS stock;
COMMENT ON INDEX kept_body IS 'for searches';
COMMENT ON CONSTRAINT kept_pkey ON kept IS 'one each';
COMMENT ON INDEX kept_pkey IS 'its index';
COMMENT ON INDEX kept IS 'none';
COMMENT ON CONSTRAINT nothing ON kept IS 'none';
SELECT obj_description('kept_body'::regclass), obj_description('kept_pkey'::regclass, 'pg_class');
SELECT obj_description(oid, 'pg_constraint') FROM pg_constraint WHERE conrelid = 'kept'::regclass;
SELECT description FROM pg_description WHERE objoid IN (SELECT indexrelid FROM pg_index WHERE indrelid = 'kept'::regclass) ORDER BY 1;
COMMENT ON INDEX kept_body IS NULL;
SELECT obj_description('kept_body'::regclass);
DROP SCHEMA stock CASCADE;
CREATE SCHEMA before CREATE VIEW doubled AS SELECT 2 * id AS id FROM numbered CREATE TABLE numbered (id int);
INSERT INTO before.numbered VALUES (21);
ALTER SCHEMA before RENAME TO later;
SELECT * FROM later.doubled;
DROP SCHEMA later CASCADE;
ALTER TABLE ALL IN TABLESPACE pg_default SET TABLESPACE pg_default;
ALTER INDEX ALL IN TABLESPACE pg_default SET TABLESPACE pg_default NOWAIT;
ALTER MATERIALIZED VIEW ALL IN TABLESPACE pg_default SET TABLESPACE fast;
CREATE TABLE childless (a int CHECK (a > 0) NO INHERIT);
INSERT INTO childless VALUES (0);
