SELECT round(ln(1e-16000), 40), round(log(7e-3000), 40), round(log(2, 3e-1500), 40), md5(ln(123e-1200)::text);
SELECT 1.000000000000000000000000000001 ^ 1000000000000000000000000000000.5, round(1.5 ^ 1e-16000, 30);
SELECT md5(factorial(3000)::text), factorial(0), factorial(1), factorial(2);
SELECT a @> b, b @> a, a @> (b || '[{"a": 1, "b": 2}]'), a @> (b || '["1"]'), a @> (b || '[{}, [], 1.0]') FROM (SELECT jsonb_agg(jsonb_build_object('a', g, 'b', g)) || '[1, [2]]' AS a, jsonb_agg(jsonb_build_object('a', (41 - g) * 1.0)) AS b FROM generate_series(1, 40) g) s;
SELECT a ?| ARRAY['x', 'k7'], a ?& ARRAY['k1', 'x'], a ?& ARRAY['k1', 'k99'], jsonb_array_length(a - ARRAY['k1', 'k2']) FROM (SELECT jsonb_agg('k' || g) AS a FROM generate_series(1, 99) g) s;
SELECT ROW(ROW('a"b\c', ''), ARRAY['"', '\', 'x y'])::text;
SELECT ' 1.5  '::numeric, '1.'::float8, '( 1. , .5 )'::point, '-  3 days + 1:30'::interval, 'int [] [3] '::regtype;
-- Rows are looked up by the keys in arrays of any length.
CREATE TABLE sought (id int PRIMARY KEY, v int);
INSERT INTO sought VALUES (1, 1), (2, 2), (3, 3), (16500, 4);
SELECT n, s.v FROM (SELECT n, ARRAY(SELECT generate_series(1, n)) AS ids FROM unnest('{2,17000,0,16384,1}'::int[]) n) l
  LEFT JOIN LATERAL (SELECT v FROM sought WHERE id = ANY (ids) AND v <> 3) s ON true ORDER BY 1, 2;
