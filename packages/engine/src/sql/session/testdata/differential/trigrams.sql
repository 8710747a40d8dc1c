-- pg_trgm: its measures, its settings, its indexes, and what depends on it.
CREATE TABLE docs (id int PRIMARY KEY, body text, title varchar(40), code char(4));
SELECT similarity('a', 'b');
SELECT 'a'::text % 'b';
CREATE INDEX ON docs USING gin (body gin_trgm_ops);
CREATE EXTENSION pg_trgm;
SELECT extversion, obj_description(oid) FROM pg_extension WHERE extname = 'pg_trgm';
SELECT show_trgm(t) FROM (VALUES (''), ('?!'), ('a'), ('Two words, two_words 12'), ('Größe 日本語 😀𐐀x'), ('ΛΌΓΟΣ λόγος İz'), (NULL)) v (t);
SELECT 7 % 4, 7.5 % 2, '7' % 4;

-- Few letters, so that texts have much in common and repeat themselves.
INSERT INTO docs SELECT g, translate(left(md5(g::text) || md5((-g)::text), g % 50), '0123456789def', 'aabbA  -%_éσς'),
  translate(left(md5((7 * g)::text), g % 9), '0123456789def', 'aabbaabb  ÉΣc') FROM generate_series(1, 150) g;
INSERT INTO docs (id) VALUES (0);
SELECT similarity(q.title, d.body), word_similarity(q.title, d.body), strict_word_similarity(q.title, d.body),
  q.title <-> d.body, q.title <<-> d.body, q.title <->> d.body, q.title <<<-> d.body, q.title <->>> d.body,
  q.title % d.body, q.title <% d.body, q.title %> d.body, q.title <<% d.body, q.title %>> d.body
  FROM docs q, docs d WHERE q.id < 18 ORDER BY q.id, d.id;

CREATE INDEX ON docs USING gin (body);
CREATE INDEX ON docs USING gin (id gin_trgm_ops);
CREATE INDEX ON docs USING gin (code gin_trgm_ops);
CREATE INDEX ON docs (body gin_trgm_ops);
CREATE INDEX by_body ON docs USING gin (body gin_trgm_ops);
CREATE INDEX by_title ON docs USING gin (title gin_trgm_ops, lower(title) gin_trgm_ops) WHERE title <-> 'ab' < 2;
SELECT pg_get_indexdef(oid, 0, true) FROM pg_class WHERE oid IN ('by_body'::regclass, 'by_title'::regclass) ORDER BY relname;
SELECT opcname, opcdefault, opcintype, opckeytype FROM pg_index JOIN pg_opclass c ON c.oid = indclass[0] WHERE indexrelid = 'by_body'::regclass;
-- pg_dump leaves them to CREATE EXTENSION.
SELECT classid::regclass, deptype FROM pg_depend JOIN pg_opclass c ON objid IN (c.oid, opcfamily)
  WHERE opcname = 'gin_trgm_ops' AND refclassid = 'pg_extension'::regclass ORDER BY 1;
SELECT oprname, oprresult FROM pg_operator WHERE oprleft = 25 AND oprname ~ '%|<->' ORDER BY 1;
UPDATE docs SET body = body || ' abba' WHERE id % 7 = 0;
DELETE FROM docs WHERE body LIKE '%bbb%';
SELECT id FROM docs WHERE body ILIKE '%ABBA' ORDER BY id;
SELECT id FROM docs WHERE body LIKE '%a\%b%' ORDER BY id;
SELECT id FROM docs WHERE body % 'abba' ORDER BY body <-> 'abba', id;
SELECT id FROM docs WHERE 'aab' <% body ORDER BY id;
SELECT id FROM docs WHERE 'aab' <<% body ORDER BY id;

PREPARE alike (text) AS SELECT count(*) FROM docs WHERE body % $1;
EXECUTE alike ('ab ba');
SELECT show_limit(), current_setting('pg_trgm.word_similarity_threshold');
SELECT set_limit(0.1);
SHOW pg_trgm.similarity_threshold;
EXECUTE alike ('ab ba');
SELECT 'abc'::text % 'abxyz';
SET pg_trgm.similarity_threshold = 0;
EXECUTE alike ('');
SET pg_trgm.similarity_threshold = 1.5;
SELECT set_limit(2);
RESET pg_trgm.similarity_threshold;
SELECT 'abc'::text % 'abxyz';

ALTER TABLE docs ALTER body TYPE int USING 1;
ALTER TABLE docs ALTER body TYPE varchar(200);
SELECT id FROM docs WHERE body LIKE 'ab%' ORDER BY id;
CREATE VIEW near AS SELECT id FROM docs WHERE title % 'aab';
SELECT pg_get_viewdef('near'), (SELECT count(*) FROM near);
DROP EXTENSION pg_trgm;
DROP EXTENSION pg_trgm CASCADE;
SELECT to_regclass('by_body'), to_regclass('by_title'), to_regclass('near');
SELECT 'abc'::text % 'abxyz';
