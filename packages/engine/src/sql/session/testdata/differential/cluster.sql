CREATE TABLE orders (id int PRIMARY KEY, customer int);
CREATE INDEX by_customer ON orders (customer);
CREATE TABLE others (id int PRIMARY KEY);
CREATE VIEW all_orders AS SELECT * FROM orders;
INSERT INTO orders VALUES (2, 1), (1, 2);

CLUSTER orders USING orders_pkey;
BEGIN;
CLUSTER orders USING by_customer;
CLUSTER by_customer ON orders;
CLUSTER orders;
COMMIT;
SELECT * FROM orders ORDER BY id;

CLUSTER nothing USING by_customer;
CLUSTER orders USING nothing;
CLUSTER orders USING others_pkey;
CLUSTER orders USING others;
CLUSTER all_orders USING by_customer;
