-- A name in a text is cut to 63 bytes, as the same name in a statement is.
CREATE TABLE orders_that_wait_for_the_approval_of_a_second_member_of_the_finance_team (id int PRIMARY KEY);
CREATE SEQUENCE numbers_of_orders_that_wait_for_the_approval_of_a_second_member_of_the_team;
CREATE TYPE состояние_заказа_который_ожидает_подтверждения AS ENUM ('new');
SELECT 'orders_that_wait_for_the_approval_of_a_second_member_of_the_finance_team'::regclass;
SELECT to_regclass('"orders_that_wait_for_the_approval_of_a_second_member_of_the_finance_team"');
SELECT has_table_privilege('orders_that_wait_for_the_approval_of_a_second_member_of_the_finance_team', 'SELECT');
SELECT nextval('numbers_of_orders_that_wait_for_the_approval_of_a_second_member_of_the_team');
SELECT 'состояние_заказа_который_ожидает_подтверждения'::regtype;
-- A missing schema is named as that.
SELECT 'nowhere.orders'::regclass;
SELECT 'nowhere.orders'::text::regclass;
SELECT 'pg_catalog.orders'::regclass;
SELECT nextval('nowhere.numbers');
SELECT pg_get_serial_sequence('nowhere.orders', 'id');
SELECT pg_get_viewdef('nowhere.orders');
SELECT has_table_privilege('nowhere.orders', 'SELECT');
SELECT to_regclass('nowhere.orders');
-- In quotes, a star is a name.
CREATE TABLE starred (id int PRIMARY KEY, "*" int CHECK ("*" > 0));
INSERT INTO starred VALUES (1, 2);
CREATE VIEW stars AS SELECT "*", s."*" + 1 AS more FROM starred s WHERE "*" = 2;
SELECT * FROM stars;
SELECT q."*" FROM (SELECT "*" FROM starred) q;
-- A number that tells two relations apart has to fit into the name, too.
CREATE TABLE ranks_of_the_orders_that_wait_for_the_approval_of_a_second_team (id int PRIMARY KEY);
INSERT INTO ranks_of_the_orders_that_wait_for_the_approval_of_a_second_team VALUES (1), (2), (3);
CREATE VIEW ranked AS SELECT id, (
    SELECT count(*) FROM (SELECT id AS n FROM ranks_of_the_orders_that_wait_for_the_approval_of_a_second_team) q WHERE n < id)
  FROM ranks_of_the_orders_that_wait_for_the_approval_of_a_second_team;
SELECT * FROM ranked ORDER BY id;
SELECT substring(pg_get_viewdef('ranked') FROM '\w+_1');
SELECT 'elsewhere.pg_catalog.pg_class'::regclass;
SELECT to_regclass('elsewhere.pg_catalog.pg_class');
SELECT 'a.b.pg_catalog.pg_class'::regclass;
SELECT (quote_ident(current_database()) || '.pg_catalog.pg_class')::regclass;
