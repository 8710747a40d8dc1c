CREATE EXTENSION pgcrypto;
SELECT encrypt('secret', key, type) FROM unnest('{k,12345678901234567,123456789012345678901234567890123}'::bytea[]) key,
  unnest('{aes,AES-ecb,aes-cbc/pad:pkcs}'::text[]) type ORDER BY key, type COLLATE "C";
SELECT encrypt_iv('1234567890123456', 'k', 'iv', 'aes/pad:none'), decrypt_iv(encrypt_iv('', 'k', 'iv', 'aes'), 'k', 'iv', 'aes');
SELECT decrypt(encrypt('secret', 'k', 'aes'), 'k', 'aes');
SELECT decrypt('short', 'k', 'aes');
SELECT encrypt('short', 'k', 'aes/pad:none');
SELECT encrypt('secret', 'k', 'rot13');
SELECT armor(''), armor('abc'), armor(repeat('x', 57)::bytea), armor(repeat('x', 200)::bytea);
SELECT dearmor(armor(repeat('x', 200)::bytea));
SELECT dearmor(replace(armor('abc'), 'YWJj', 'YWJk'));
SELECT pgp_sym_decrypt(pgp_sym_encrypt('é', 'k'), 'k'), pgp_sym_decrypt_bytea(pgp_sym_encrypt_bytea('\x00', 'k', 'cipher-algo=aes256'), 'k');
SELECT pgp_sym_decrypt(pgp_sym_encrypt('a', 'k'), 'other');
SELECT pgp_sym_decrypt(pgp_sym_encrypt_bytea('a', 'k'), 'k');
SELECT pgp_sym_decrypt('\xc30d04', 'k');
DROP EXTENSION pgcrypto;
select decode('a=bc', 'base64');
