-- Of two parts of a statement that change one row, only the first does.
create table twice (id int primary key, n int, u int unique);
create index on twice (n);
insert into twice values (1, 0, 1), (2, 0, 2), (3, 0, 3);
with a as (update twice set n = 1 where id = 1) update twice set n = 2 where id = 1;
with a as (delete from twice where id = 2) update twice set n = 5 where id = 2;
with a as (update twice set n = 6 where id = 3 returning id) delete from twice where id in (table a);
select id, n from twice where n >= 0 order by n;
with a as (update twice set n = 7 where id = 1 returning *) insert into twice table a on conflict (id) do update set n = 8;
with a as (insert into twice values (1) on conflict (id) do update set n = 9 returning id) update twice set n = 10 where id in (table a);
with a as (update twice set n = 11 where id = 2 returning n) update twice set n = (table a) + 1 where id = 2 returning *;
with a as (update twice set n = 13 where id = 3), b as (update twice set n = 14 where id = 3) select 1;
with a as (delete from twice where id = 1) insert into twice values (4, 0, 1);
with a as (update twice set id = id + 10) update twice set id = id + 20;
select id, n from twice where n >= 0 order by n;
select * from twice order by id;
