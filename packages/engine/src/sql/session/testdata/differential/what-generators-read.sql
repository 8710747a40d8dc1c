CREATE DOMAIN amount AS int;
CREATE TABLE shops (id int PRIMARY KEY, gone int, town text, span interval day to second(2));
ALTER TABLE shops DROP gone;
CREATE TABLE orders (id int PRIMARY KEY, shop int REFERENCES shops, total amount);
INSERT INTO shops VALUES (1), (2);

-- Casts to the domains of information_schema come with copies of its views.
SELECT attname::information_schema.sql_identifier, attnum::information_schema.cardinal_number,
  (CASE WHEN attnotnull THEN 'NO' ELSE 'YES' END)::information_schema.yes_or_no,
  information_schema._pg_interval_type(atttypid, atttypmod)::information_schema.character_data,
  NULL::name::information_schema.sql_identifier, attidentity::information_schema.character_data
FROM pg_attribute WHERE attrelid = 'shops'::regclass AND attnum > 0 AND NOT attisdropped ORDER BY 2;
SELECT '{a,b}'::information_schema.sql_identifier[]::text, '2020-01-01 00:00:00.126+00'::information_schema.time_stamp;
SELECT 1::information_schema.nothing;

-- The tree of a view says where its columns come from.
CREATE VIEW sales AS SELECT o.total, s.town, o.id + 1 AS next, o.shop FROM orders o JOIN shops s ON s.id = o.shop;
CREATE VIEW towns AS SELECT town FROM sales;
CREATE MATERIALIZED VIEW totals AS SELECT shop, total, count(*) FROM orders GROUP BY shop, total;
SELECT ev_class::regclass, place[1], nullif(place[2], '0')::oid::regclass, place[3]
FROM pg_rewrite, regexp_matches(ev_action::text, ':resno (\d+)[^{}]* :resorigtbl (\d+) :resorigcol (\d+)', 'g') place
WHERE ev_class IN ('sales'::regclass, 'towns'::regclass, 'totals'::regclass);
SELECT table_name, column_name FROM information_schema.column_domain_usage WHERE domain_schema = current_schema;

SELECT pg_stat_get_live_tuples(0), pg_typeof(pg_stat_get_dead_tuples('shops'::regclass));
SELECT pg_stat_get_live_tuples(relid) IS NOT DISTINCT FROM n_live_tup FROM pg_stat_user_tables WHERE relid = 'shops'::regclass;

-- Names go into statements as they come.
BEGIN;
CREATE SCHEMA "Holo Billing";
SELECT '"Holo Billing"'::regnamespace, to_regnamespace('"Holo Billing"')::text::regnamespace::text;
ROLLBACK;
