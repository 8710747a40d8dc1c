\set last :last + 100
\set id :last + :client_id
\set customer random(1, 10000)
INSERT INTO visits_referring (id, customer_id) VALUES (:id, :customer);
