-- Changes of thousands of rows whose subqueries become joins.
CREATE TABLE buyers (id int PRIMARY KEY, region int, spent bigint, orders int, note text);
INSERT INTO buyers SELECT g, nullif(g % 7, 0), 0, 0, repeat('x', 40) FROM generate_series(1, 6000) g;
CREATE TABLE sales (id int PRIMARY KEY, buyer bigint, region int, cents int);
INSERT INTO sales SELECT g, nullif(g * 7 % 5000, 9), g % 7, nullif(g % 100, 3) FROM generate_series(1, 9000) g;
CREATE INDEX ON sales (buyer);
ANALYZE buyers, sales;
CREATE VIEW state AS SELECT count(*), md5(string_agg(buyers::text, ' ' ORDER BY id)) FROM buyers;
UPDATE buyers b SET spent = (SELECT sum(cents) FROM sales WHERE buyer = b.id), orders = (SELECT count(*) + b.region FROM sales WHERE buyer = b.id);
SELECT * FROM state;
UPDATE buyers b SET note = CASE WHEN EXISTS (SELECT FROM sales s WHERE buyer = b.id AND s.region = b.region) THEN 'near' END WHERE id % 10 > 0;
SELECT * FROM state;
UPDATE buyers b SET (spent, orders, note) = (SELECT sum(cents), count(*) + b.id, max(region)::text FROM sales WHERE buyer = b.id);
SELECT * FROM state;
SELECT count(*) FROM buyers b WHERE (spent, orders) = (SELECT sum(cents), count(*) + b.id FROM sales WHERE buyer = b.id);
SELECT count(*) FROM buyers b WHERE NOT (region, 1) < (SELECT max(region), count(*) FROM sales WHERE buyer = b.id) OR id = 3;
-- The subquery sees the table as it was before the statement.
UPDATE buyers b SET spent = (SELECT max(spent) + 1 FROM buyers WHERE region = b.region);
SELECT * FROM state;
-- The columns of FROM keep their places, and a row that is found twice is changed once.
WITH changed AS (
  UPDATE buyers b SET orders = orders + (SELECT count(*) FROM sales WHERE buyer = b.id) * v.factor FROM (VALUES (2), (2)) v (factor)
  RETURNING b.id, orders, factor)
SELECT count(*), sum(id * orders), sum(factor) FROM changed;
UPDATE buyers b SET id = id + 10000, spent = (SELECT min(cents) FROM sales WHERE buyer = b.id);
UPDATE buyers b SET id = id - 10000, orders = (SELECT count(*) FROM sales WHERE buyer = b.id - 10000);
SELECT * FROM state;
UPDATE buyers b SET spent = 1 / (SELECT count(*) FROM sales WHERE buyer = b.id);
UPDATE buyers b SET orders = orders + 1 WHERE EXISTS (SELECT FROM sales WHERE buyer = b.id);
UPDATE buyers b SET orders = orders + 1 FROM buyers c LEFT JOIN sales s ON s.buyer = c.id WHERE c.id = b.id;
SELECT * FROM state;
DELETE FROM buyers b WHERE NOT EXISTS (SELECT FROM sales WHERE buyer = b.id AND cents > 50);
SELECT * FROM state;
-- ANY and ALL over the rows of each outer row, in one batch and in several, with nulls before and behind the row that decides.
SELECT id, 50 > ALL (SELECT cents FROM sales WHERE buyer = b.id), 60 < ANY (SELECT cents FROM sales WHERE buyer = b.id) FROM buyers b WHERE id < 300;
SELECT n, n > ALL (SELECT cents FROM sales WHERE id > n), n >= ALL (SELECT id FROM sales WHERE id > n - 2000), n = ANY (SELECT nullif(id, 5) FROM sales WHERE id <= n + 1) FROM unnest(ARRAY[NULL, 0, 5, 99, 100, 3000, 8999, 9000, 9001]) n;
SELECT n, n >= ALL (SELECT nullif(g, 1) FROM generate_series(1, 5000 + 0 * n) g), n = ANY (SELECT nullif(g, 1) FROM generate_series(1, 5000 + 0 * n) g) FROM unnest(ARRAY[4999, 5000, 5001]) n;
