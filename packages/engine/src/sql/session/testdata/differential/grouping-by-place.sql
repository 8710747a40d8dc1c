-- GROUPING in a column that GROUP BY names by its place.
CREATE TABLE onek (ten int, four int);
INSERT INTO onek VALUES (1, 2), (3, 4);
select ten, grouping(ten) from onek group by cube((1, 2)) having grouping(ten) > 0 order by 2, 1;
select ten, grouping(ten) from onek group by cube((1, 2)) order by 2, 1;
select ten, grouping(ten) from onek group by 1, 2;
select ten, grouping(ten) from onek group by rollup(1, 2);
select ten, count(*) from onek group by 1, 2;
select ten, four + 1, grouping(ten) from onek group by rollup(1, 2) order by 1, 2;
select ten, row_number() over () from onek group by 1, 2;
select ten, generate_series(1, 2) from onek group by 1, 2 order by 1, 2;
select ten, grouping(ten) g from onek group by 1, g;
-- The aggregate belongs to the outer query, although it stands in a subquery.
SELECT (SELECT min(n) FROM (SELECT 1) one) AS lowest, sum(n) FROM (VALUES (1), (2)) v (n) GROUP BY lowest;
