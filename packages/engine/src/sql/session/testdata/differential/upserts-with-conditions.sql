-- A key may come twice as long as only its last row changes anything.
create table t (id int primary key, v int);
insert into t values (1, 5), (2, 5);
insert into t values (1, 1), (1, 2) on conflict (id) do update set v = excluded.v where excluded.v > t.v returning *;
insert into t values (1, 1), (1, 9) on conflict (id) do update set v = excluded.v where excluded.v > t.v returning *;
insert into t values (1, 10), (1, 1) on conflict (id) do update set v = excluded.v where excluded.v > t.v returning *;
insert into t values (1, 1), (1, 2) on conflict (id) do update set id = 7 returning *;

-- A view checks the row that is written, not the one that is proposed.
create view positive as select * from t where v > 0 with check option;
insert into positive values (2, -1) on conflict do nothing;
insert into positive values (3, -1) on conflict do nothing;
insert into positive values (2, -1) on conflict (id) do update set v = positive.v + excluded.v returning *;
insert into positive values (2, -9) on conflict (id) do update set v = positive.v + excluded.v returning *;

-- Checks go by their names, so that one can guard another.
create table guarded (n int constraint second check (1 / n > 0) constraint first check (n <> 0));
insert into guarded values (0);
