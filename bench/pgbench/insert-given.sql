\set last :last + 100
\set id :last + :client_id
\set customer random(1, 10000)
INSERT INTO visits_given (id, customer_id) VALUES (:id, :customer);
