CREATE TYPE tone AS ENUM ('low');
CREATE DOMAIN badge AS varchar(8) NOT NULL CHECK (VALUE <> '');
CREATE TABLE halls (id serial PRIMARY KEY, badge badge, seats int DEFAULT 1 CHECK (seats > 0), twice int GENERATED ALWAYS AS (seats * 2) STORED, pause interval hour to second(1), opens timetz, net cidr, keeper name, CONSTRAINT one_keeper UNIQUE NULLS NOT DISTINCT (keeper) INCLUDE (seats), CONSTRAINT one_net UNIQUE (net) DEFERRABLE INITIALLY DEFERRED);
CREATE TABLE shows (hall int REFERENCES halls, title text, tone tone, CHECK (true));
CREATE INDEX by_hours ON halls (opens, net, keeper) WHERE seats > 9;
CREATE INDEX by_title ON shows (lower(title));
CREATE VIEW tones AS SELECT tone FROM shows;
-- What depends on tables, column by column. Triggers of foreign keys and TOAST tables exist in PostgreSQL alone.
SELECT refobjid::regclass::text, refobjsubid, classid::regclass::text, coalesce(c.relname, k.conname, t.typname), deptype FROM pg_depend LEFT JOIN pg_class c ON c.oid = objid LEFT JOIN pg_constraint k ON k.oid = objid LEFT JOIN pg_type t ON t.oid = objid WHERE refobjid IN ('halls'::regclass, 'shows'::regclass) AND c.relkind IS DISTINCT FROM 't' AND classid <> 'pg_trigger'::regclass ORDER BY 1, 2, 3, 4, 5;
SELECT classid::regclass::text, objsubid, deptype FROM pg_depend WHERE refobjid IN ('tone'::regtype, 'badge'::regtype, 'halls'::regtype) ORDER BY 1, 2, 3;
SELECT indclass, indcollation FROM pg_index WHERE indexrelid = 'by_hours'::regclass;
SELECT column_name, is_nullable, interval_type FROM information_schema.columns WHERE table_name = 'halls' ORDER BY ordinal_position;
SELECT constraint_name, is_deferrable, initially_deferred, nulls_distinct FROM information_schema.table_constraints WHERE table_name = 'halls' AND constraint_type <> 'CHECK' ORDER BY 1;
-- Functions that other rows name are found in pg_proc.
SELECT typname, typinput::text, typreceive::text, typmodin::text, typmodout::text, typanalyze::text, typsubscript::text, typcollation FROM pg_type WHERE oid IN (19, 1003, 1033, 1043, 1015, 1700, 2283, 3802, 'badge'::regtype, 'badge[]'::regtype, 'tone[]'::regtype) ORDER BY 1;
SELECT amname, proname FROM pg_am JOIN pg_proc p ON p.oid = amhandler WHERE amname IN ('heap', 'btree', 'gin') ORDER BY 1;
SELECT lanname, lanispl, lanpltrusted, lanplcallfoid::regproc::text, lanvalidator::regproc::text FROM pg_language ORDER BY 1;
SELECT oid, castfunc::regprocedure::text, castcontext, castmethod FROM pg_cast WHERE castsource IN (16, 1082, 1700) ORDER BY 1;
SELECT 'int4(int8)'::regprocedure::oid, 'bthandler'::regproc::oid;
SELECT oid, conname, pg_encoding_to_char(conforencoding), pg_encoding_to_char(contoencoding), conproc::text FROM pg_conversion WHERE conname ~ 'utf8' AND conname ~ '1252|sjis' ORDER BY 1;
SELECT pg_char_to_encoding('latin-1'), pg_char_to_encoding('utf8'), pg_char_to_encoding('morse'), pg_encoding_to_char(99);
SELECT * FROM pg_available_extension_versions() WHERE name = 'plpgsql';
SELECT * FROM pg_available_extension_versions WHERE name = 'plpgsql';
SELECT abbrev, is_dst FROM pg_timezone_abbrevs WHERE abbrev IN ('CET', 'CEST') ORDER BY 1;
SELECT pg_typeof(inet_client_addr()), pronamespace::regnamespace::text FROM pg_proc WHERE proname = '_pg_numeric_scale';
SELECT pg_get_function_arguments(669), pg_get_function_result(669);
-- A view that groups by a primary key and reads other columns needs that key: pg_dump writes its query behind it.
CREATE VIEW by_key AS SELECT h.id, h.seats, count(*) FROM halls h JOIN shows s ON s.hall = h.id GROUP BY h.id;
CREATE VIEW by_all AS SELECT id, seats FROM halls GROUP BY id, seats;
SELECT ev_class::regclass::text, conname, deptype FROM pg_depend JOIN pg_rewrite r ON r.oid = objid JOIN pg_constraint k ON k.oid = refobjid WHERE conrelid = 'halls'::regclass;
-- Stored expressions and rules as people read them.
CREATE TABLE stalls (sign varchar(9) DEFAULT 'x' CHECK (length(sign) > 0 AND sign <> 'y'), width int);
CREATE INDEX by_sign ON stalls (lower(sign), (width + 1));
CREATE VIEW wide WITH (security_barrier = true) AS SELECT sign FROM stalls WHERE width > 2;
SELECT pg_get_expr(conbin, conrelid, true) FROM pg_constraint WHERE conrelid = 'stalls'::regclass;
SELECT pg_get_expr(indexprs, indrelid, true) FROM pg_index WHERE indrelid = 'stalls'::regclass;
SELECT pg_get_ruledef(oid, true), replace(pg_get_ruledef(oid), current_schema, ''), pg_get_ruledef(0) FROM pg_rewrite WHERE ev_class = 'wide'::regclass;
SELECT o.* FROM pg_class, pg_options_to_table(reloptions || '{alone,a=b=c}') o WHERE oid = 'wide'::regclass;
-- Everything that depends on something has a description.
CREATE TYPE spot AS (tone tone);
SELECT pg_describe_object(classid, objid, objsubid) FROM pg_depend WHERE refobjid IN ('stalls'::regclass, 'badge'::regtype, 'tone'::regtype, 'spot'::regtype) ORDER BY 1;
SELECT udt_name, domain_name FROM information_schema.domain_udt_usage WHERE domain_schema = current_schema;
SELECT relname FROM pg_statio_user_sequences WHERE schemaname = current_schema;
SELECT x, n, pg_typeof(x)::text FROM information_schema._pg_expandarray('{5000000000}'::int8[]);
SELECT (information_schema._pg_expandarray('{low}'::tone[])).x;
SELECT name FROM pg_timezone_names WHERE name IN ('Asia/Kolkata', 'Europe/Kyiv', 'Etc/GMT-14', 'GMT') ORDER BY 1;
-- A sum of sizes is a numeric.
SELECT pg_size_pretty(sum(pg_total_relation_size(oid))) > '' FROM pg_class WHERE oid = 'stalls'::regclass;
SELECT pg_size_pretty(size) FROM unnest('{0.50,10239.9,10240,-10752.5,1e7,1e30,NaN,-Infinity}'::numeric[]) size;
-- An array keeps the modifier that all its items have.
CREATE TABLE labels (short varchar(3), long varchar(9), price numeric(5, 2), many varchar(4)[]);
CREATE VIEW label_lists AS SELECT ARRAY[short, short] a, (ARRAY[short])[1] b, ARRAY[short, long] c, ARRAY[many, many] d, ARRAY(SELECT price FROM labels) e, ARRAY[short, 'x'] f, many[1:2] g FROM labels;
SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'label_lists'::regclass ORDER BY attnum;
INSERT INTO labels (many) SELECT ARRAY['longer'::varchar(9)];
