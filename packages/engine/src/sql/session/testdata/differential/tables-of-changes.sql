-- CREATE TABLE AS with a query that changes other tables.
create table live (id int primary key, n int unique deferrable);
create table of_live (id int references live);
insert into live values (1, 1), (2, 2), (3, 3);
insert into of_live values (1);
create table archive as with gone as (delete from live returning *) table gone;
create table archive as with added as (insert into live values (4, 1) returning *) table added;
begin;
create table archive as with gone as (delete from live where id = 2 returning *) table gone;
commit;
with changed as (update live set n = 0 where id = 3 returning *) select * into changes from changed;
select * into plain_copy from live;
select * from plain_copy order by id;
select * from archive union all select * from changes order by id;
