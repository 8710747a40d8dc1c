CREATE TABLE posts (id int PRIMARY KEY, author int, tags text[]);
INSERT INTO posts VALUES (1, 1, '{a,b}'), (2, 1, '{c,d,e}'), (3, 2, '{f,g}'), (4, 3, '{h}'), (5, 3, '{}');

-- All tags of each author's last post.
SELECT DISTINCT ON (author) author, unnest(tags) FROM posts ORDER BY author, id DESC;
SELECT DISTINCT ON (author) author, unnest(tags) FROM posts ORDER BY author, id DESC LIMIT 3 OFFSET 1;
SELECT DISTINCT ON (author % 2) upper(unnest(tags)), id FROM posts ORDER BY author % 2 DESC, -id DESC;
SELECT DISTINCT ON (1) count(*), generate_series(1, max(id)) FROM posts GROUP BY author ORDER BY 1, max(id);
SELECT DISTINCT ON (author) unnest(tags), rank() OVER (ORDER BY id DESC) FROM posts ORDER BY author, 2;
SELECT * FROM (SELECT DISTINCT ON (author) author, unnest(tags) AS tag FROM posts ORDER BY author, id DESC) s WHERE tag <> 'c' ORDER BY 1, 2;
SELECT id, ARRAY(SELECT DISTINCT ON (p.author) unnest(p.tags) FROM posts p WHERE p.id <= o.id ORDER BY p.author, p.id DESC) FROM posts o ORDER BY id;
SELECT DISTINCT ON (author) author, unnest(tags) FROM posts ORDER BY id;

-- A key that needs the function, or no ORDER BY, has it unrolled first.
SELECT DISTINCT ON (author) author, unnest(tags) FROM posts ORDER BY author, 2 DESC;
SELECT DISTINCT ON (n) id, generate_series(1, 2) AS n FROM posts ORDER BY n, id;
SELECT count(*) FROM (SELECT DISTINCT ON (author) author, unnest(tags) FROM posts) s;
