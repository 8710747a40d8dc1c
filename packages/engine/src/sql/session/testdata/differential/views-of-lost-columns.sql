-- A view goes with a column that it reads, whatever takes the column away.
CREATE TABLE kept (id int);
CREATE VIEW left_over AS SELECT string_agg(relname, ' ' ORDER BY relname) AS names FROM pg_class WHERE relname LIKE 'reads\_%' AND relnamespace = current_schema::regnamespace;
CREATE VIEW reads_id AS SELECT id FROM kept;

CREATE SCHEMA lost_with;
CREATE TYPE lost_with.kind AS ENUM ('a');
CREATE TABLE lost_with.shape (x int);
ALTER TABLE kept ADD kind lost_with.kind, ADD shape lost_with.shape;
CREATE VIEW reads_kind AS SELECT kind IS NULL AS is_null FROM kept;
CREATE MATERIALIZED VIEW reads_that AS TABLE reads_kind;
CREATE VIEW reads_shape AS SELECT shape IS NULL AS is_null FROM kept;
DROP SCHEMA lost_with CASCADE;
TABLE left_over;

ALTER TABLE kept ADD n int, ADD twice int GENERATED ALWAYS AS (2 * n) STORED;
CREATE VIEW reads_twice AS SELECT twice FROM kept;
ALTER TABLE kept DROP n CASCADE;
TABLE left_over;

CREATE DOMAIN amount AS int;
ALTER TABLE kept ADD n amount, ADD twice int GENERATED ALWAYS AS (2 * n) STORED;
CREATE VIEW reads_twice AS SELECT twice FROM kept;
DROP DOMAIN amount CASCADE;
TABLE left_over;

CREATE TABLE shape (x int);
CREATE VIEW outline AS SELECT 1 AS x;
ALTER TABLE kept ADD shape shape, ADD outline outline;
CREATE VIEW reads_shape AS SELECT shape IS NULL AS is_null FROM kept;
CREATE VIEW reads_outline AS SELECT outline IS NULL AS is_null FROM kept;
DROP TABLE shape CASCADE;
TABLE left_over;
DROP VIEW outline CASCADE;
TABLE left_over;
