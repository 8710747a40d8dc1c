CREATE TABLE readings (id int PRIMARY KEY, value real);
INSERT INTO readings SELECT n, 0.1 FROM generate_series(1, 3000) n;
SELECT sum(value), avg(value), sum(value::float8), sum(DISTINCT value) FROM readings;
SELECT id % 2, sum(value), sum(value) FILTER (WHERE id > 1000) FROM readings GROUP BY 1 ORDER BY 1;
SELECT sum(value) OVER (ORDER BY id ROWS 100 PRECEDING) FROM readings ORDER BY id DESC LIMIT 1;
SELECT sum(value) FROM (VALUES (3e38::real), (3e38::real), (-3e38::real)) v(value);
SELECT sum(value) FROM (VALUES ('Infinity'::real), (1::real)) v(value);
