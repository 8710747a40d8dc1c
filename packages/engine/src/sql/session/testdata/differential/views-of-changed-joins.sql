-- A dump has the text of a view, which must mean the same after its tables have changed.
CREATE TABLE orders (id int PRIMARY KEY, shop int, total int);
CREATE TABLE shops (shop int PRIMARY KEY, town text);
CREATE TABLE parcels (order_id int, weight int);
INSERT INTO orders VALUES (1, 7, 100), (2, 8, 200);
INSERT INTO shops VALUES (7, 'York');
INSERT INTO parcels VALUES (1, 3);
CREATE VIEW named AS SELECT j.total, j.town FROM (orders JOIN shops USING (shop)) j;
CREATE VIEW chained AS SELECT shop, weight, town FROM orders JOIN parcels ON order_id = id JOIN shops USING (shop);
CREATE VIEW merged AS SELECT shop, weight FROM orders FULL JOIN shops USING (shop), parcels;
CREATE VIEW listed AS SELECT j.number, j.weight FROM (orders JOIN parcels ON order_id = id) j(number);

ALTER TABLE orders RENAME total TO amount;
ALTER TABLE orders ADD town text DEFAULT 'Hull';
ALTER TABLE parcels ADD shop int DEFAULT 9;
DO $$ BEGIN EXECUTE 'CREATE TABLE named_1 AS' || pg_get_viewdef('named'); END $$;
DO $$ BEGIN EXECUTE 'CREATE TABLE chained_1 AS' || pg_get_viewdef('chained'); END $$;
DO $$ BEGIN EXECUTE 'CREATE TABLE merged_1 AS' || pg_get_viewdef('merged'); END $$;
DO $$ BEGIN EXECUTE 'CREATE TABLE listed_1 AS' || pg_get_viewdef('listed'); END $$;
SELECT * FROM named_1;
SELECT * FROM chained_1;
SELECT * FROM merged_1;
SELECT * FROM listed_1;

ALTER TABLE parcels DROP shop;
ALTER TABLE parcels RENAME weight TO shop;
DO $$ BEGIN EXECUTE 'CREATE TABLE chained_2 AS' || pg_get_viewdef('chained'); END $$;
SELECT * FROM chained_2;
SELECT * FROM listed;
