-- Floats whose shortest digits lie half-way to a neighbour.
SELECT 18014398509481992::float8, 1580472000::float4, 1580472064::float4, 1e23::float8, 9007199254740993::float8, 5e-324::float8, 1.1754944e-38::float4, 16777217::float4, 33554434::float4, 67108868::float4, 134217736::float4, 268435472::float4, 8388608.5::float4, 2e10::float4, 1e10::float4;
SELECT (18014398509481984 + g * 4)::float8 FROM generate_series(0, 40) g ORDER BY g;
SELECT (36028797018963968 + g * 8)::float8 FROM generate_series(0, 40) g ORDER BY g;
SELECT (1073741824 + g * 128)::float4 FROM generate_series(0, 400) g ORDER BY g;
SELECT (4294967296 + g * 512)::float4, -(4294967296 + g * 512)::float4 FROM generate_series(0, 400) g ORDER BY g;
SELECT to_json((18014398509481984 + g * 4)::float8), (18014398509481984 + g * 4)::float8::text, (18014398509481984 + g * 4)::float8::numeric FROM generate_series(0, 40) g ORDER BY g;
select '1e400'::jsonb::float8;
