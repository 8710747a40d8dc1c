-- Comparisons with no items are true or false even of null, also behind outer joins.
CREATE TABLE a (id int PRIMARY KEY, n int);
CREATE TABLE b (id int PRIMARY KEY, l int[], n int);
INSERT INTO a VALUES (1, 1), (2, NULL), (3, 3);
INSERT INTO b VALUES (1, '{}', 1), (4, '{1}', 4), (5, NULL, NULL);
SELECT a.id, b.id FROM a FULL JOIN b ON a.id = b.id WHERE NOT (b.id = ANY ('{}'::int[])) ORDER BY 1, 2;
SELECT a.id, b.id FROM a FULL JOIN b ON a.id = b.id WHERE b.id = ALL ('{}'::int[]) ORDER BY 1, 2;
SELECT a.id, b.id FROM a LEFT JOIN b ON a.id = b.id WHERE b.id <> ALL ('{}'::int[]) ORDER BY 1, 2;
SELECT a.id, b.id FROM a LEFT JOIN b ON a.id = b.id WHERE b.id = ANY ('{1,2}'::int[]) ORDER BY 1, 2;
SELECT a.id, b.id FROM a LEFT JOIN b ON a.id = b.id WHERE NOT (b.id = ANY ('{2}'::int[])) ORDER BY 1, 2;
SELECT a.id, b.id FROM a LEFT JOIN b ON a.id = b.id WHERE NOT (b.id = ANY (ARRAY[]::int[])) ORDER BY 1, 2;
SELECT a.id, b.id FROM a FULL JOIN b ON a.id = b.id WHERE NOT (a.id = ANY (b.l)) ORDER BY 1, 2;
SELECT a.id, b.id FROM a FULL JOIN b ON a.id = b.id WHERE NOT (a.id = ALL (b.l)) ORDER BY 1, 2;
SELECT a.id, b.id FROM a LEFT JOIN b ON a.id = b.id WHERE b.id NOT IN (SELECT id FROM a WHERE false) ORDER BY 1, 2;
SELECT a.id, b.id FROM a LEFT JOIN b ON a.id = b.id WHERE b.id > ALL (SELECT id FROM a WHERE false) ORDER BY 1, 2;
SELECT a.id, b.id FROM a LEFT JOIN b ON a.id = b.id WHERE NOT (b.id = ANY (SELECT id FROM a WHERE false)) ORDER BY 1, 2;
CREATE INDEX ON a (n) WHERE n IS NOT NULL;
SELECT * FROM a WHERE n = ALL ('{}'::int[]) ORDER BY 1;
SELECT * FROM a WHERE NOT (n = ANY ('{}'::int[])) ORDER BY 1;
SELECT * FROM a WHERE (n = ANY ('{}'::int[])) IS FALSE ORDER BY 1;
SELECT n FROM a WHERE n <> ALL ('{}'::int[]) ORDER BY n;
-- Lists of nine items and more, of another type than the value.
SELECT g, g IN (1, 3, 4, 5, 6, 7, 8, 9, 5000000000), g::int2 NOT IN (1::int8, 3, 4, 5, 6, 7, 8, 9, NULL) FROM generate_series(1, 2) g ORDER BY g;
SELECT g, date '2020-01-01' + g IN (timestamp '2020-01-02', 'epoch', 'epoch', 'epoch', 'epoch', 'epoch', 'epoch', 'epoch', '2020-01-03 12:00') FROM generate_series(1, 2) g ORDER BY g;
-- An array of empty arrays is empty, so that null differs from all of its items.
SELECT a FROM generate_series(1, 2) a LEFT JOIN generate_series(1, 1) b ON a = b WHERE b <> ALL (ARRAY['{}'::int[]]) ORDER BY a;
