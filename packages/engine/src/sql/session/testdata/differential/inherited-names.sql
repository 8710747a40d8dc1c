-- Every object of JavaScript has these members. To SQL they are words like any other.
SET intervalstyle = constructor;
SET intervalstyle = __proto__;
SET synchronous_commit = constructor;
SET client_min_messages = __proto__;
SET statement_timeout = '1constructor';
SET work_mem = '1valueOf';
SHOW intervalstyle;
SHOW constructor;
SELECT 'a' ~ '[[:constructor:]]';
SELECT 'a' ~ '[[:toString:]]';
SELECT date_trunc('constructor', timestamp '2020-01-01');
SELECT interval '1 constructor';
SELECT convert_to('a', '__proto__');
SELECT '{"__proto__": 1}'::jsonb -> '__proto__', '{}'::jsonb -> 'constructor', '{}'::jsonb ? 'toString';
