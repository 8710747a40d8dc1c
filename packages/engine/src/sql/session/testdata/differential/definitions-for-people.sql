CREATE TABLE visits (
  id serial, day date DEFAULT current_date + 7, until timestamptz DEFAULT now() + interval '1 hour',
  local timestamp DEFAULT now() + interval '1 day', token text DEFAULT gen_random_uuid()::text,
  stamp bigint DEFAULT (extract(epoch FROM now()) * 1000)::bigint, size int DEFAULT (1 + 2) * 3,
  price numeric DEFAULT 1 + 1, note text DEFAULT '(none)', code char(3),
  seen timestamptz(3) DEFAULT (now() AT TIME ZONE 'utc')
);
SELECT pg_get_expr(adbin, adrelid, true), pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'visits'::regclass ORDER BY adnum;
CREATE INDEX by_size ON visits (nullif(size, 0));
SELECT pg_get_indexdef('by_size'::regclass, 1, false);
CREATE VIEW summary AS SELECT
  string_agg(note, ',' ORDER BY lower(note) DESC, size, size + 1, code::text), percentile_cont(0.5) WITHIN GROUP (ORDER BY size),
  array_agg(DISTINCT lower(note) ORDER BY lower(note))
FROM visits;
SELECT pg_get_viewdef('summary'), pg_get_viewdef('summary', true);
SELECT * FROM summary;
