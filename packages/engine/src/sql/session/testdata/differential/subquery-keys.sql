-- Joins whose only key is a subquery.
CREATE TABLE people (id int PRIMARY KEY, team int);
CREATE TABLE visits (id bigint PRIMARY KEY, person int, day date);
INSERT INTO people SELECT g, nullif(g % 3, 0) FROM generate_series(1, 9) g;
INSERT INTO visits SELECT g, nullif(g % 7, 2), '2024-01-01'::date + g * 5 % 11 FROM generate_series(1, 30) g;
CREATE VIEW latest AS SELECT p.*, v.day FROM people p
  LEFT JOIN visits v ON v.id = (SELECT id FROM visits WHERE person = p.id ORDER BY day DESC, id LIMIT 1);
SELECT * FROM latest ORDER BY 1;
SELECT * FROM latest WHERE day IS NULL OR team = 1 ORDER BY 1;
SELECT * FROM people p JOIN visits v ON (SELECT max(id) FROM visits WHERE person = p.id) = v.id AND v.person > p.team ORDER BY 1;
SELECT * FROM visits v LEFT JOIN people p ON v.id = 1 + (SELECT count(*) FROM visits WHERE person = p.id) ORDER BY 1, 4;
SELECT * FROM people p RIGHT JOIN visits v ON v.id = (SELECT min(id) FROM visits WHERE person = p.id) ORDER BY 3;
SELECT * FROM people p FULL JOIN visits v ON v.id = (SELECT min(id) FROM visits WHERE person = p.team) ORDER BY 3, 1;
SELECT * FROM visits v, people p, people q WHERE q.id = p.team AND v.day = (SELECT max(day)::timestamp FROM visits WHERE person = q.id) ORDER BY 1, 4;
SELECT * FROM people p JOIN visits v ON v.id = (SELECT max(id) FROM visits w WHERE w.person = p.id AND w.day = v.day) ORDER BY 1, 3;
SELECT o.id, (SELECT sum(v.id) FROM people p JOIN visits v ON v.id = (SELECT max(id) - o.id FROM visits WHERE person = p.id)) FROM people o ORDER BY 1;
SELECT * FROM people p JOIN visits v ON v.id = (SELECT id FROM visits WHERE person = p.id);
SELECT p.id, v.id FROM people p JOIN visits v ON v.id = (SELECT max(id) FROM visits WHERE person = p.id) ORDER BY 1 FOR UPDATE;
UPDATE visits v SET day = NULL FROM people p WHERE v.id = (SELECT max(id) FROM visits WHERE person = p.id) AND team = 1;
DELETE FROM people p USING visits v WHERE v.id = (SELECT min(id) FROM visits WHERE person = p.id) AND v.day < '2024-01-05';
SELECT * FROM latest ORDER BY 1;
