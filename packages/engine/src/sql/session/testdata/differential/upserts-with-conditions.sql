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

-- Index expressions may fail on a proposed row that is not inserted.
create table ratios (id int primary key, name text unique, n int, doc text);
create index on ratios ((100 / n));
create index on ratios using gin ((doc::jsonb));
insert into ratios values (1, 'a', 5, '{}'), (2, 'b', 10, '[]');
insert into ratios values (1, 'x', 0, '{}') on conflict do nothing;
insert into ratios values (3, 'b', 0, 'no json'), (4, 'd', 4, '1'), (4, 'e', 1, '{') on conflict do nothing returning id;
insert into ratios values (1, 'x', 0, '{}') on conflict (id) do update set n = ratios.n + excluded.n + 1 returning *;
insert into ratios values (9, 'b', 0, '{}') on conflict (name) do update set n = 20 returning *;
insert into ratios values (1, 'x', 0, '{}') on conflict (id) do update set n = excluded.n;
insert into ratios values (5, 'f', 0, '{}') on conflict do nothing;
insert into ratios values (5, 'f', 1, '{}'), (6, 'g', 1, '{') on conflict (id) do update set n = 2;
insert into ratios values (8, 'z', 0, '{}') on conflict (name) do nothing;
create unique index on ratios ((1000 / (n - 50)));
insert into ratios values (1, 'x', 50, '{}') on conflict do nothing;
insert into ratios values (7, 'x', 50, '{}') on conflict do nothing;
insert into ratios values (1, 'x', 50, '{}') on conflict ((1000 / (n - 50))) do nothing;
select * from ratios order by id;
select id from ratios where 100 / n = 5;
