CREATE TABLE orders (id int PRIMARY KEY);
CREATE VIEW all_orders AS SELECT * FROM orders;

DROP FUNCTION IF EXISTS touch();
DROP FUNCTION IF EXISTS touch, total(int, text[], OUT sum numeric) CASCADE;
DROP FUNCTION IF EXISTS nowhere.touch();
DROP FUNCTION IF EXISTS touch(nothing);
DROP FUNCTION IF EXISTS public.lower(text);
DROP FUNCTION IF EXISTS lower(int);
DROP FUNCTION IF EXISTS lower(text);
DROP FUNCTION touch();
DROP FUNCTION touch;
DROP FUNCTION nowhere.touch();
DROP FUNCTION touch(nothing);
DROP PROCEDURE IF EXISTS touch(orders);
DROP PROCEDURE touch(orders);
DROP ROUTINE IF EXISTS touch;
DROP AGGREGATE IF EXISTS median(numeric);
DROP AGGREGATE median(*);

DROP TRIGGER IF EXISTS touched ON orders;
DROP TRIGGER IF EXISTS touched ON nothing;
DROP TRIGGER IF EXISTS touched ON nowhere.orders;
DROP TRIGGER touched ON orders;
DROP TRIGGER touched ON nothing;
DROP TRIGGER touched ON nowhere.orders;
DROP POLICY IF EXISTS own ON orders;
DROP POLICY own ON orders;
DROP RULE IF EXISTS keep ON orders;
DROP RULE keep ON orders;
DROP RULE IF EXISTS "_RETURN" ON all_orders;

DROP STATISTICS IF EXISTS pairs, nowhere.pairs;
DROP STATISTICS pairs;
DROP PUBLICATION IF EXISTS changes;
DROP PUBLICATION changes;
DROP EVENT TRIGGER IF EXISTS watch;
DROP SERVER IF EXISTS remote;
DROP FOREIGN DATA WRAPPER IF EXISTS files;
DROP FOREIGN DATA WRAPPER files;

-- A migration goes on behind them.
BEGIN;
DROP TRIGGER IF EXISTS touched ON orders;
ALTER TABLE orders ADD total int;
COMMIT;
SELECT total FROM orders;
DO $$ BEGIN DROP FUNCTION touch(); EXCEPTION WHEN undefined_function THEN NULL; END $$;
BEGIN READ ONLY;
DROP FUNCTION IF EXISTS touch();
ROLLBACK;
