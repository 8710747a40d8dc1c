-- IF NOT EXISTS does not look at the definition of a table that is there.
create table if not exists history (id int, constraint pk_history primary key (id));
create table if not exists history (id int, constraint pk_history primary key (id));
create table if not exists history (id type_that_is_gone, like table_that_is_gone);
create table same (id int constraint same primary key);
create table same (id int generated always as identity (sequence name same));

-- Names that are made up have 63 bytes at most, their numbers included.
create table xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx (a int check (a > 0) check (a > 1));
create index on xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx (a);
create index on xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx (a);
create table заказы_постоянных_покупателей (номер_заказа serial unique);
select relname from pg_class where relnamespace = current_schema()::regnamespace order by 1;
select conname from pg_constraint where connamespace = current_schema()::regnamespace order by 1;
alter table заказы_постоянных_покупателей drop constraint hidden_row_id;

create sequence restarted restart 5;
select nextval('restarted');

create type just_made as enum ('a');
prepare typed (just_made) as select $1::text;
execute typed ('a');
deallocate typed;

create view unconstrained as select 1 as n;
alter table unconstrained rename constraint x to y;
select * from unconstrained;

create materialized view unfilled as select 1 as n with no data;
begin;
create schema authorization current_user;
select count(*) from pg_namespace where nspname = current_user;
declare unfilled_rows cursor for select * from unfilled;
rollback;
-- A key that is said twice is one, with the first name that it was given. A key USING HASH is another, and UNLOGGED
-- keeps these tables out of that layout.
CREATE UNLOGGED TABLE twice_a (id int UNIQUE, b int UNIQUE, PRIMARY KEY (id), CONSTRAINT named UNIQUE (b), UNIQUE (b, id));
CREATE UNLOGGED TABLE twice_b (id int PRIMARY KEY CONSTRAINT lent UNIQUE, b int UNIQUE UNIQUE UNIQUE DEFERRABLE);
CREATE UNLOGGED TABLE twice_c (id int PRIMARY KEY DEFERRABLE UNIQUE DEFERRABLE UNIQUE);
SELECT conname, contype, condeferrable FROM pg_constraint WHERE conrelid IN ('twice_a'::regclass, 'twice_b'::regclass, 'twice_c'::regclass);
