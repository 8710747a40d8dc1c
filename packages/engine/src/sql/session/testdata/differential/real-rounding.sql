-- These are nearest to a double that lies half-way between two reals. The last two of each list lie there themselves.
SELECT t::real::float8, ('-' || t)::real::float8, t::numeric::real::float8, t::jsonb::real::float8 FROM unnest('{7.038531e-26, 1.00000017881393432617187499, 1.000000059604644775390625001, 16777217.000000000001, 0.1000000052154064178466796874e0, 16777217, 1.000000178813934326171875}'::text[]) t;
SELECT n::real::float8, (-n)::real::float8 FROM unnest('{1152921573326323713, 1152921710765277183, 1152921573326323712, 1152921710765277184}'::bigint[]) n;
SELECT ' +00.000016777217000000000001E+12 '::real::float8, '0x1000001'::real::float8, '0x1000003'::real::float8, '-0x1000001000000001'::real::float8;
SELECT '7.00649232162408535461864791645e-46'::real::float8;
SELECT '7.00649232162408535461864791644e-46'::real::float8;
SELECT '3.4028235677973366e38'::real, '-3.4028235677973366e38'::real, 'NaN'::real, '-inf'::real;
SELECT '3.4028235677973367e38'::real;
SELECT '1e308'::real;
SELECT '-nan'::real, '+NaN'::float8, '-NaN'::float8 = 'nan';
SELECT '-nan'::numeric;
