-- pgloader's first temporary table, with Parse and Execute apart.
create temp table loaded_oids (oid) as values (1), (2);
select count(*) from loaded_oids;
drop table loaded_oids;
-- pgAdmin compares access lists to show a database.
select cardinality(array(select unnest(acldefault('r', 10)) except select unnest(acldefault('s', 10))));
select acldefault('r', 10) = '{}', acldefault('r', 10) = acldefault('r', 10), (acldefault('f', 10))[1] = (acldefault('f', 10))[2];
-- It finds views by their rules.
select rulename from pg_rewrite where ev_class = 'pg_available_extensions'::regclass;
-- Its dialog says NOT VALID of a new table's foreign keys.
create table referred (id int primary key);
create table referring (id int, foreign key (id) references referred not valid, check (id > 0) not valid);
select contype, convalidated from pg_constraint where conrelid = 'referring'::regclass order by 1;
select count(*) from pg_settings where name in ('autovacuum_max_workers', 'max_wal_senders', 'shared_preload_libraries');
select current_setting('max_replication_slots')::int >= 0, current_setting('archive_mode');
