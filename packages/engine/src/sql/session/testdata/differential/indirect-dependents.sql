-- Columns whose names are also words of their checks.
create table visits (year int, zone text, days int, at timestamptz, time int, check (year = extract(year from at)), check (zone <> '' and time > 1 - 1 and at > '2000-01-01'), check (make_interval(days => days) > '0'));
alter table visits rename year to y;
alter table visits rename zone to z;
alter table visits rename days to d;
alter table visits rename time to "T";
insert into visits values (2020, 'x', 1, '2020-05-05', 1);
select pg_get_constraintdef(oid) from pg_constraint where conrelid = 'visits'::regclass order by 1;
create index visits_days_check on visits (d);
alter table visits rename constraint visits_days_check to some_days;
drop index visits_days_check;
-- Foreign keys to what goes with a column.
create table keyed (a int, b int, x int, y int generated always as (x + 1) stored unique, unique (a) include (b));
create table of_keyed (a int references keyed (a), y int references keyed (y));
alter table keyed drop b;
alter table keyed drop x;
alter table keyed drop b cascade;
alter table keyed drop x cascade;
insert into of_keyed values (1, 1);
-- A view that only names the type of a table's rows.
create view of_row_type as select (json_populate_record(null::keyed, '{"a": 1}')).a;
drop table keyed cascade;
select * from of_row_type;
create schema named_twice;
drop schema named_twice, named_twice;

-- Views that take rows of a table apart without reading the table.
create table shaped (x int, y int);
create view by_place as select * from json_populate_record(null::shaped, '{"x": 1, "y": 2}');
create view unnested as select u.x from unnest(array[null::shaped]) with ordinality u;
alter table shaped alter x type text;
alter table shaped drop x;
alter table shaped rename x to first;
select x + 1 from by_place;
drop view by_place, unnested;
create view by_name as select (json_populate_record(null::shaped, '{"y": 2}')).y;
create view of_own_row as select (s).first from shaped s;
alter table shaped alter y type text;
alter table shaped rename first to x;
select * from by_name left join of_own_row on true;
