\set customer random(1, 10000)
INSERT INTO visits_serial (customer_id) VALUES (:customer);
