-- What is no number is written as a word where that fits.
SELECT f, to_char('NaN'::numeric, f), to_char('NaN'::float8, f), to_char('Infinity'::numeric, f), to_char('-Infinity'::float8, f)
  FROM unnest(ARRAY['999', '99', 'FM999G990D00', '9990.00', '0000', 'S999999999.9', '9.99', '999999999', '990.0%', '9,999,999,999.99']) f;
-- The fraction of a Julian day has the digits of a quotient.
SELECT extract(julian FROM t), date_part('julian', t), extract(julian FROM t::date)
  FROM unnest('{2020-01-01, 2020-01-01 00:00:01, 2020-01-01 00:01, 2020-01-01 12:00}'::timestamp[]) t;
