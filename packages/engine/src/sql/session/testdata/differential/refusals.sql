-- What the grammar itself refuses has codes of its own.
CREATE TABLE x (a float(0));
CREATE TABLE x (a float(54));
CREATE USER public;
CREATE TABLE x (a int, FOREIGN KEY (a) REFERENCES y ON UPDATE SET NULL (a));
CREATE TABLE x (a int) PARTITION BY magic (a);
CREATE TABLE x (a int, CHECK (a > 0) DEFERRABLE);
CREATE TABLE x (a int, UNIQUE (a) NO INHERIT);
SELECT sum(a) OVER (ROWS BETWEEN UNBOUNDED FOLLOWING AND CURRENT ROW) FROM x;
SELECT sum(a) OVER (ROWS 1 FOLLOWING) FROM x;
SELECT sum(a) OVER (ROWS BETWEEN CURRENT ROW AND UNBOUNDED PRECEDING) FROM x;
SELECT percentile_cont(DISTINCT 0.5) WITHIN GROUP (ORDER BY a) FROM x;
SELECT 1 LIMIT 1, 2;
SELECT round(avg(1) OVER ()) OVER ();
SELECT sum(avg(1) OVER ()) OVER ();
SELECT ('{}'::int[])[1][2][3][4][5][6][7];
SELECT to_regnamespace('a.b');
SELECT to_regrole('a.b');
SELECT to_regnamespace('nothing'), to_regnamespace('pg_catalog');
-- A column that contradicts itself.
CREATE TABLE contradictory (a int DEFAULT 1 DEFAULT 2);
CREATE TABLE contradictory (a int NULL GENERATED ALWAYS AS IDENTITY);
CREATE TABLE contradictory (a int COLLATE "C");
SELECT ARRAY[1] COLLATE "C";
CREATE TABLE collated (a name COLLATE "C", b varchar(3)[] COLLATE "C", c char(2) COLLATE "POSIX");
