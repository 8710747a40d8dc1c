-- Results that depend on how long or how large a value is.
SELECT n, encode(repeat('a', n)::bytea, 'base64') FROM unnest('{0, 1, 55, 56, 57, 58, 113, 114, 115}'::int[]) n ORDER BY 1;
SELECT md5(string_agg(((8388608 + g) * 2 ^ e)::real::text, ',' ORDER BY g, e)) FROM generate_series(0, 40) g, generate_series(-45, 8) e;
SELECT md5(string_agg((-g * 1.37 / 10 ^ e)::real::text, ',' ORDER BY g, e)) FROM generate_series(1, 300) g, generate_series(-6, 7) e;
SELECT 2097152.25::real::text, 131072.125::real::text, 0.0001::real::text, 999999.94::real::text, 1000000::real::text, 16777215::real::text;
SELECT md5(string_agg(extract(epoch FROM to_timestamp(s + g / 70::float8))::text, ',' ORDER BY s, g)) FROM unnest('{-1, 1700000000}'::float8[]) s, generate_series(0, 140) g;
SELECT to_char(now(), '') IS NULL, to_char(localtimestamp, '') IS NULL, to_char(interval '1 day', '') IS NULL, to_char(1, '') IS NULL;
-- Where a float is cut to some digits, a tie goes to the even one.
SELECT md5(string_agg((g / 8.0 + n)::real::numeric::text, ',' ORDER BY g, n)) FROM generate_series(-40, 40) g, unnest('{0,1234,-12345,123456}'::int[]) n;
SELECT 1234565::real::numeric, 100000000000000.5::float8::numeric, 100000000000001.5::float8::numeric, 0.1234565::real::numeric;
BEGIN;
SET LOCAL extra_float_digits = -3;
SELECT 0.8125::real, 0.6875::real, 1005::real, 100000000000.5::float8;
SET LOCAL extra_float_digits = -15;
SELECT 2.5::float8, 3.5::float8, 0.25::real, 85::real, 95::real, 0.45::float8;
ROLLBACK;
