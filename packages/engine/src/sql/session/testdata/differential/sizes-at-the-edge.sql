-- Results that depend on how long or how large a value is.
SELECT n, encode(repeat('a', n)::bytea, 'base64') FROM unnest('{0, 1, 55, 56, 57, 58, 113, 114, 115}'::int[]) n ORDER BY 1;
SELECT md5(string_agg(((8388608 + g) * 2 ^ e)::real::text, ',' ORDER BY g, e)) FROM generate_series(0, 40) g, generate_series(-45, 8) e;
SELECT md5(string_agg((-g * 1.37 / 10 ^ e)::real::text, ',' ORDER BY g, e)) FROM generate_series(1, 300) g, generate_series(-6, 7) e;
SELECT 2097152.25::real::text, 131072.125::real::text, 0.0001::real::text, 999999.94::real::text, 1000000::real::text, 16777215::real::text;
SELECT md5(string_agg(extract(epoch FROM to_timestamp(s + g / 70::float8))::text, ',' ORDER BY s, g)) FROM unnest('{-1, 1700000000}'::float8[]) s, generate_series(0, 140) g;
SELECT to_char(now(), '') IS NULL, to_char(localtimestamp, '') IS NULL, to_char(interval '1 day', '') IS NULL, to_char(1, '') IS NULL;
