-- Long arrays keep their sets from row to row.
SELECT g, long @> ARRAY[g, 2], ARRAY[g, NULL] <@ long, ARRAY[g] && long, long && ARRAY[NULL, g], long @> '{}', ARRAY[g] @> long FROM generate_series(39, 42) g, (SELECT array_agg(nullif(n, 7)) FROM generate_series(1, 40) n) l (long);
SELECT long @> ARRAY[1.00], long && ARRAY[40.0, 41], long::text[] @> '{40.0}', long::varchar[] && '{40}' FROM (SELECT array_agg(n::numeric) FROM generate_series(1, 40) n) l (long);
SELECT g, g = ANY (long), g <> ALL (long), g = ANY (whole), nullif(g, 41) <> ALL (whole) FROM generate_series(38, 43) g, (SELECT array_agg(nullif(n, 7)), array_agg(n) FROM generate_series(1, 40) n) l (long, whole);
SELECT count(*) FROM generate_series(19990, 20010) g WHERE g + 0 <> ALL (ARRAY(SELECT generate_series(1, 20000)));
SELECT g, g * 10 = ANY (ARRAY(SELECT generate_series(g * 11, g * 11 + 40) - 3)) FROM generate_series(1, 5) g;
-- Numerics are one value whatever their scale, and two if they differ in any digit.
SELECT count(DISTINCT n), count(DISTINCT ARRAY[n]), count(*) FILTER (WHERE n IN (0.1, 1, 2, 3, 4, 5, 6, 7, 1e15)) FROM unnest('{0,0.00,-0.1,0.1,0.10,0.100000000000000000000000000,0.100000000000000001,1e-22,1e-23,1.0e-23,999999999999999,999999999999999.0,1e15,1000000000000000.0,9007199254740992,9007199254740993,NaN,Infinity}'::numeric[]) n;
SELECT g, g = ANY ('{1,2,NULL}'::int2[]), g <> ALL ('{1,2147483647}'::int[]), (g % 5)::int = ANY ('{2,4294967297}'::bigint[]), g = ANY (long) FROM unnest('{1,2,3,4294967297,2147483647}'::bigint[]) g, (SELECT array_agg(n) FROM generate_series(1, 40) n) l (long);
