-- Several changes in one ALTER TABLE take place together or not at all, also where a job does them.
CREATE TYPE stage AS ENUM ('new', 'paid', 'sent');
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE DOMAIN one AS int DEFAULT 1 NOT NULL;
CREATE TABLE shop (id int PRIMARY KEY);
INSERT INTO shop VALUES (1), (2);
CREATE TABLE sale (id int PRIMARY KEY, shop int, stage text, amount int, day text, old serial, note text UNIQUE);
INSERT INTO sale (id, shop, stage, amount, day, note) VALUES (1, 1, 'new', 5, '01.02.2020', 'a'), (2, 2, 'paid', 0, '03.04.2021', NULL), (3, 3, 'lost', 5, NULL, NULL);
CREATE VIEW constraints AS SELECT conname, contype, convalidated, split_part(pg_get_constraintdef(oid), ' USING HASH', 1) FROM pg_constraint WHERE conrelid = 'sale'::regclass;

-- Each of these fails by its last action.
ALTER TABLE sale DROP old, ADD CHECK (amount > 0);
ALTER TABLE sale DROP old, ALTER day SET NOT NULL;
ALTER TABLE sale DROP old, ADD UNIQUE (amount);
ALTER TABLE sale DROP old, ADD UNIQUE NULLS NOT DISTINCT (note);
ALTER TABLE sale DROP old, ADD FOREIGN KEY (shop) REFERENCES shop;
ALTER TABLE sale DROP old, ALTER stage TYPE stage USING stage::stage;
ALTER TABLE sale DROP old, ALTER amount TYPE positive;
ALTER TABLE sale DROP old, ALTER amount TYPE int USING amount::positive + 1;
ALTER TABLE sale ADD CHECK (id > 0), ADD must int NOT NULL;
ALTER TABLE sale ADD CHECK (id > 0), ADD less positive DEFAULT -1;
ALTER TABLE sale ADD n serial, DROP CONSTRAINT sale_pkey, ADD PRIMARY KEY (amount);
ALTER TABLE sale ADD same int UNIQUE DEFAULT 1;
ALTER TABLE sale ADD least int DEFAULT 1 CHECK (least <= amount);
ALTER TABLE sale ADD other int DEFAULT 9 REFERENCES shop;
ALTER TABLE sale ADD n serial CHECK (n < 3);
SELECT * FROM sale ORDER BY id;
SELECT * FROM constraints ORDER BY 1;
SELECT to_regclass('sale_old_seq') IS NULL, to_regclass('sale_n_seq') IS NULL;

DELETE FROM sale WHERE id = 3;
ALTER TABLE sale DROP old, DROP note, ALTER day SET NOT NULL, ADD CONSTRAINT of_shop FOREIGN KEY (shop) REFERENCES shop, ADD CHECK (amount >= 0), ADD UNIQUE (amount);
SELECT to_regclass('sale_old_seq') IS NULL, to_regclass('sale_note_key') IS NULL;
INSERT INTO sale VALUES (4, 3, 'new', 7, '');
INSERT INTO sale VALUES (4, 1, 'new', 5, '');
INSERT INTO sale VALUES (4, 1, 'new', -1, '');
INSERT INTO sale VALUES (4, 1, 'new', 7, NULL);
ALTER TABLE sale ALTER stage TYPE stage USING stage::stage, ALTER day TYPE date USING to_date(day, 'DD.MM.YYYY'), ALTER amount TYPE positive USING amount + 1;
ALTER TABLE sale DROP CONSTRAINT of_shop, ADD CONSTRAINT of_shop FOREIGN KEY (shop) REFERENCES shop ON DELETE CASCADE;
ALTER TABLE sale ADD other int DEFAULT 1 REFERENCES shop;
ALTER TABLE sale ADD third int REFERENCES shop CHECK (third <> shop), ADD parts one, ADD twice int GENERATED ALWAYS AS (id * 2) STORED UNIQUE;
UPDATE sale SET third = 9;
UPDATE sale SET third = shop;
ALTER TABLE sale ADD CONSTRAINT later CHECK (id > 1) NOT VALID, ADD CONSTRAINT loose FOREIGN KEY (twice) REFERENCES shop NOT VALID, ALTER shop SET NOT NULL;
ALTER TABLE sale VALIDATE CONSTRAINT later, ALTER other SET NOT NULL;
ALTER TABLE sale VALIDATE CONSTRAINT loose, ALTER other SET NOT NULL;
SELECT * FROM sale ORDER BY id;
SELECT * FROM constraints ORDER BY 1;
ALTER TABLE sale DROP CONSTRAINT later, DROP CONSTRAINT loose, ALTER stage TYPE text;

-- Random values in keys.
ALTER TABLE sale ADD token uuid NOT NULL UNIQUE DEFAULT gen_random_uuid();
ALTER TABLE sale DROP twice, DROP CONSTRAINT sale_pkey, DROP id, ADD id uuid DEFAULT gen_random_uuid(), ADD PRIMARY KEY (id), ADD n serial;
ALTER TABLE sale ALTER parts TYPE float8 USING random();
SELECT count(DISTINCT id), count(DISTINCT token), count(DISTINCT parts), count(DISTINCT n), bool_and(id <> token AND parts < 1) FROM sale;
SELECT count(*) FROM sale one JOIN sale other ON other.token = one.token AND other.id = one.id;
DELETE FROM shop WHERE id = 2;
SELECT shop, stage, amount, day FROM sale;
SELECT * FROM constraints ORDER BY 1;
