CREATE TABLE parents (a int, b text, PRIMARY KEY (a, b));
CREATE TABLE children (a bigint, b varchar(5) DEFAULT 'x', n numeric(7, 2), at timestamp(3), FOREIGN KEY (a, b) REFERENCES parents);
SELECT conpfeqop, conppeqop, conffeqop FROM pg_constraint WHERE conrelid = 'children'::regclass;
SELECT DISTINCT adnum FROM (SELECT DISTINCT adnum, adbin FROM pg_attrdef WHERE adrelid = 'children'::regclass) d;
SELECT 96::regoper, 96::regoperator, 0::regoper, '||/'::regoper::oid, '-(NONE,int4)'::regoperator, '=(text, text)'::regoperator::oid;
SELECT '='::regoper;
SELECT '=(int4,text)'::regoperator;
SELECT oprcom::regoper::varchar FROM pg_operator WHERE oid = 97;
SELECT name, setting FROM pg_show_all_settings() WHERE name = 'bytea_output';
SELECT s.name FROM pg_catalog.pg_show_all_settings() s WHERE s.name = 'search_path';
SELECT n, v FROM pg_available_extensions() e (n, v, c) WHERE n = 'citext';
SELECT kind, privilege_type, grantee = 0, grantor, is_grantable
  FROM unnest('{c,r,s,d,f,n,T}'::"char"[]) kind, aclexplode(acldefault(kind, 10)) ORDER BY 1, 2, 3;
SELECT attname, information_schema._pg_char_max_length(atttypid, atttypmod),
    information_schema._pg_char_octet_length(atttypid, atttypmod),
    information_schema._pg_numeric_precision(atttypid, atttypmod),
    information_schema._pg_numeric_precision_radix(atttypid, atttypmod),
    information_schema._pg_numeric_scale(atttypid, atttypmod),
    information_schema._pg_datetime_precision(atttypid, atttypmod)
  FROM pg_attribute WHERE attrelid = 'children'::regclass AND attnum > 0 ORDER BY attnum;
SELECT pg_stat_get_numscans(indexrelid) >= 0, pg_stat_get_tuples_inserted(indrelid) FROM pg_index WHERE indrelid = 'parents'::regclass;
SELECT pg_size_bytes(size) FROM unnest('{1, -1.5 kB, 2GB, 1e3 bytes, 0.5}'::text[]) size;
SELECT pg_size_bytes('1 mile');
SELECT oidvectortypes('23 25'), pg_trigger_depth();
SELECT inet_merge('192.168.1.5/24', '192.168.2.5/24'), inet_merge('10.0.0.1', '10.0.0.1'), inet_merge('::1', 'ff00::'), inet_merge('10.1.0.0/16', '10.0.0.0/8');
SELECT inet_merge('::1', '10.0.0.1');
CREATE DOMAIN code AS varchar(5) CHECK (VALUE <> '');
SELECT pg_get_constraintdef(oid, true), pg_get_constraintdef(oid) FROM pg_constraint WHERE contypid = 'code'::regtype;
SELECT '23 25'::oidvector::int[], indkey::int[], indclass::bigint[] IS NULL FROM pg_index WHERE indrelid = 'parents'::regclass;
ALTER TABLE children ADD c code, ADD tags int[], ALTER n TYPE text COLLATE "C";
SELECT attname, information_schema._pg_truetypid(a.*, t.*), information_schema._pg_truetypmod(a.*, t.*)
  FROM pg_attribute a JOIN pg_type t ON t.oid = atttypid WHERE attrelid = 'children'::regclass AND attnum > 0 ORDER BY attnum;
SELECT column_name, e.data_type, e.udt_name, e.numeric_precision, e.dtd_identifier
  FROM information_schema.columns c JOIN information_schema.element_types e
    ON (table_schema, table_name, 'TABLE', c.dtd_identifier) = (object_schema, object_name, object_type, collection_type_identifier)
  WHERE table_schema = current_schema;
SELECT table_name, constraint_name FROM information_schema.constraint_table_usage WHERE table_schema = current_schema ORDER BY 2;
SELECT column_name, udt_name FROM information_schema.column_udt_usage WHERE table_schema = current_schema AND table_name = 'children' ORDER BY 1;
SELECT column_name, privilege_type FROM information_schema.column_privileges WHERE table_schema = current_schema AND table_name = 'parents' ORDER BY 1, 2;
SELECT privilege_type FROM information_schema.table_privileges WHERE table_schema = current_schema AND table_name = 'parents' ORDER BY 1;
SELECT pg_describe_object('pg_class'::regclass, 'parents'::regclass, 2), pg_describe_object('pg_class'::regclass, 'parents_pkey'::regclass, 0),
  pg_describe_object('pg_type'::regclass, 'code'::regtype, 0), pg_describe_object('pg_proc'::regclass, 1397, 0), pg_describe_object('pg_class'::regclass, 1, 0);
SELECT pg_describe_object(tableoid, oid, 0) FROM pg_constraint WHERE conrelid = 'children'::regclass;
CREATE TEMP TABLE scratch ();
SELECT relnamespace = pg_my_temp_schema(), pg_is_other_temp_schema(relnamespace) FROM pg_class WHERE oid = 'scratch'::regclass;
SELECT parse_ident(' Public . "My ""T"".x" '), parse_ident('Élan$1'), parse_ident('a.f(int)', false), parse_ident('a b', strict => false);
SELECT parse_ident('a.');
SELECT parse_ident('a.""');
SELECT parse_ident('"a');
SELECT parse_ident('"a""', false);
SELECT parse_ident('1a', false);
SELECT parse_ident('a()');
SELECT coalesce(extract(epoch FROM now() - pg_last_xact_replay_timestamp()), 0);

-- Checks of a replica's lag are sent to every server.
SELECT CASE WHEN NOT pg_is_in_recovery() OR pg_last_wal_receive_lsn() = pg_last_wal_replay_lsn() THEN 0 ELSE 1 END;
SELECT pg_wal_lsn_diff(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()), pg_wal_lsn_diff('0/1', '1/10');
CREATE SEQUENCE described AS smallint START 3 INCREMENT 2 CYCLE CACHE 4;
SELECT * FROM pg_sequence_parameters('described'::regclass);
SELECT (pg_sequence_parameters('described'::regclass)).increment;

-- Applications ask whether the time zone of a user is known.
SELECT name, utc_offset, is_dst FROM pg_timezone_names WHERE name IN ('US/Hawaii', 'Japan', 'Etc/Zulu', 'EST', 'Asia/Istanbul') ORDER BY 1;

-- Queries that administrators paste: for the bloat of indexes, for skewed columns, and for the distance to a wraparound.
CREATE TABLE skewed (a int, b text, PRIMARY KEY (b, a));
INSERT INTO skewed SELECT g, 'k' || g % 3 FROM generate_series(1, 30) g;
ANALYZE skewed;
SELECT string_to_array(textin(int2vectorout(indkey)), ' ')::int[], textin(oidvectorout('1 2')) FROM pg_index WHERE indrelid = 'skewed'::regclass;
SELECT array_length(most_common_vals, 1), cardinality(most_common_vals), length(array_to_string(most_common_vals, ',')) FROM pg_stats WHERE tablename = 'skewed' AND attname = 'b' AND schemaname = current_schema;
SELECT unnest(most_common_vals) FROM pg_stats WHERE tablename = 'skewed' AND schemaname = current_schema;
SELECT current_setting('autovacuum_freeze_max_age'), current_setting('autovacuum_analyze_threshold'), current_setting('autovacuum_analyze_scale_factor');
SELECT pg_stat_force_next_flush();
