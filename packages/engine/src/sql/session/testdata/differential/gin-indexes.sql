-- What applications do with GIN indexes: tags, documents, and both in one.
CREATE TABLE posts (id int PRIMARY KEY, tags text[], meta jsonb, scores numeric[], names varchar(20)[]);
INSERT INTO posts VALUES
  (1, '{a,b}', '{"kind": "x", "n": 1, "deep": {"k": [1, 2]}}', '{1.0, 2}', '{p}'),
  (2, '{b,c}', '{"kind": "y", "n": 2}', '{2.00}', '{q,p}'),
  (3, '{}', '["kind", 1]', '{}', '{}'),
  (4, NULL, NULL, NULL, NULL),
  (5, '{NULL,a}', '"kind"', '{NULL}', '{NULL}'),
  (6, '{{a,b},{c,d}}', '{"deep": {"k": [2, {"z": null}]}}', '{NaN}', '{r}');
CREATE INDEX posts_tags ON posts USING gin (tags);
CREATE INDEX posts_meta ON posts USING GIN (meta jsonb_path_ops);
CREATE INDEX posts_both ON posts USING gin (scores, names, meta) WHERE id > 1;
CREATE INDEX ON posts USING gin ((meta -> 'deep'));
CREATE INDEX CONCURRENTLY IF NOT EXISTS posts_tags ON posts USING gin (tags);
SELECT id FROM posts WHERE tags @> '{a}' ORDER BY id;
SELECT id FROM posts WHERE tags @> ARRAY['a', 'b'] ORDER BY id;
SELECT id FROM posts WHERE tags @> '{a,NULL}' ORDER BY id;
SELECT id FROM posts WHERE tags @> '{}' ORDER BY id;
SELECT id FROM posts WHERE tags && '{c,z}' ORDER BY id;
SELECT id FROM posts WHERE tags && '{}' ORDER BY id;
SELECT id FROM posts WHERE tags <@ '{a,b,c,d}' ORDER BY id;
SELECT id FROM posts WHERE ARRAY['b'] <@ tags ORDER BY id;
SELECT id FROM posts WHERE tags = '{NULL,a}' ORDER BY id;
SELECT id FROM posts WHERE tags = '{}' ORDER BY id;
SELECT id FROM posts WHERE 'a' = ANY (tags) ORDER BY id;
SELECT id FROM posts WHERE NOT tags @> '{a}' ORDER BY id;
SELECT id FROM posts WHERE tags @> '{a}' OR meta @> '{"n": 2}' ORDER BY id;
SELECT id FROM posts WHERE scores @> '{2}' AND id > 1 ORDER BY id;
SELECT id FROM posts WHERE scores @> '{NaN}' AND id > 2 ORDER BY id;
SELECT id FROM posts WHERE names @> '{p}' AND id > 1 ORDER BY id;
SELECT id FROM posts WHERE names && ARRAY['p', 'r']::varchar[] AND id > 1 ORDER BY id;
SELECT id FROM posts WHERE meta @> '{"kind": "x"}' ORDER BY id;
SELECT id FROM posts WHERE meta @> '{"n": 1.0}' ORDER BY id;
SELECT id FROM posts WHERE meta @> '{"deep": {"k": [2]}}' ORDER BY id;
SELECT id FROM posts WHERE meta @> '{"deep": {}}' ORDER BY id;
SELECT id FROM posts WHERE meta @> '"kind"' ORDER BY id;
SELECT id FROM posts WHERE meta @> '["kind"]' ORDER BY id;
SELECT id FROM posts WHERE meta ? 'kind' AND id > 1 ORDER BY id;
SELECT id FROM posts WHERE meta ?| '{kind,deep}' AND id > 1 ORDER BY id;
SELECT id FROM posts WHERE meta ?& '{kind,n}' AND id > 1 ORDER BY id;
SELECT id FROM posts WHERE meta -> 'deep' @> '{"k": [1]}' ORDER BY id;
SELECT id FROM posts WHERE meta -> 'deep' ? 'k' ORDER BY id;
SELECT p.id, q.id FROM posts p, posts q WHERE p.tags && q.tags AND p.id < q.id ORDER BY 1, 2;
SELECT id, (SELECT count(*) FROM posts q WHERE q.tags @> p.tags) FROM posts p ORDER BY id;
SELECT id FROM posts WHERE tags @> '{b}' ORDER BY meta -> 'n' DESC LIMIT 1;
UPDATE posts SET tags = array_append(tags, 'new') WHERE tags @> '{b}' RETURNING id, tags;
UPDATE posts SET id = id + 10 WHERE meta @> '{"n": 2}' RETURNING id;
DELETE FROM posts WHERE tags @> '{new}' AND meta @> '{"n": 1}' RETURNING id;
INSERT INTO posts VALUES (12, '{b}') ON CONFLICT (id) DO UPDATE SET tags = excluded.tags RETURNING id, tags;
SELECT id FROM posts WHERE tags && '{new,b}' ORDER BY id;
SELECT indexname, regexp_replace(indexdef, 'ON \w+\.', 'ON ') FROM pg_indexes WHERE schemaname = current_schema() AND tablename = 'posts' AND indexname <> 'posts_pkey' ORDER BY 1;
SELECT c.relname, a.amname, i.indclass, i.indoption, i.indkey, i.indcollation
  FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid JOIN pg_am a ON a.oid = c.relam
  WHERE i.indrelid = 'posts'::regclass ORDER BY 1;
SELECT c.relname, o.opcname, o.opcdefault FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid
  JOIN pg_opclass o ON o.oid = i.indclass[0] WHERE i.indrelid = 'posts'::regclass ORDER BY 1;
SELECT pg_get_indexdef('posts_meta'::regclass, 1, true), pg_get_indexdef('posts_both'::regclass, 3, false);
-- What GIN is not for.
CREATE UNIQUE INDEX ON posts USING gin (tags);
CREATE INDEX ON posts USING gin (tags) INCLUDE (id);
CREATE INDEX ON posts USING gin (tags DESC);
CREATE INDEX ON posts USING gin (tags NULLS FIRST);
CREATE INDEX ON posts USING gin (id);
CREATE INDEX ON posts USING gin (tags, id);
CREATE INDEX ON posts USING gin (tags jsonb_ops);
CREATE INDEX ON posts USING gin (meta no_such_ops);
CREATE INDEX ON posts USING gin (meta text_ops);
CREATE INDEX ON posts USING gin (no_such_column);
CREATE INDEX ON posts (meta jsonb_path_ops);
CREATE INDEX ON posts USING no_such_method (id);
ALTER TABLE posts ADD CONSTRAINT u UNIQUE USING INDEX posts_tags;
INSERT INTO posts VALUES (1) ON CONFLICT (tags) DO NOTHING;
-- The index follows its columns.
ALTER TABLE posts RENAME tags TO labels;
ALTER TABLE posts ALTER labels TYPE varchar(9)[];
SELECT id FROM posts WHERE labels @> '{b}' ORDER BY id;
ALTER TABLE posts ALTER labels TYPE text;
SELECT regexp_replace(indexdef, 'ON \w+\.', 'ON ') FROM pg_indexes WHERE schemaname = current_schema() AND tablename = 'posts' AND indexname <> 'posts_pkey' ORDER BY 1;
ALTER TABLE posts DROP labels;
DROP INDEX IF EXISTS posts_tags;
TRUNCATE posts;
SELECT count(*) FROM posts WHERE meta @> '{}';
DROP TABLE posts;
