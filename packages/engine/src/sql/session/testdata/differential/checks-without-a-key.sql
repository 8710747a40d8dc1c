-- The hidden row id of a table without a key is no part of its row, and has no name.
CREATE TABLE loose (a int, b int);
INSERT INTO loose VALUES (1, 1);
ALTER TABLE loose ADD CONSTRAINT whole CHECK (loose IS NOT NULL);
INSERT INTO loose VALUES (2, 2);
INSERT INTO loose VALUES (3, NULL);
ALTER TABLE loose ADD CHECK (hidden_row_id > 0);
ALTER TABLE loose ADD c int CHECK (hidden_row_id > 0);
ALTER TABLE loose ADD c bigint GENERATED ALWAYS AS (hidden_row_id) STORED;
UPDATE loose SET b = b + 1;
SELECT * FROM loose ORDER BY a;
