-- Imports repair texts that were read in the wrong encoding, and exports write what another system wants.
SELECT convert_from('\x4372e86d65', 'LATIN1'), convert_from('\x80', 'windows-1252'), convert_from('\x80', 'ISO-8859-1') = chr(128);
SELECT convert_from(convert_to('CrÃ¨me', 'LATIN1'), 'utf-8'), convert_to('é', 'SQL_ASCII'), convert_from('\xc3a9', 'SQL_ASCII');
SELECT n, convert_from(convert_to(n, 'GBK'), 'GBK') FROM unnest('{张,李,a,""}'::text[]) n ORDER BY convert_to(n, 'GBK');
SELECT convert_to('€', 'LATIN1');
SELECT convert_from('\x81', 'WIN1252');
SELECT convert_from('\x6100', 'LATIN1');
SELECT convert_from('\x61d5', 'GBK');
SELECT convert_from('\xe9', 'SQL_ASCII');
SELECT convert_from('a', 'nothing');
SELECT convert_to('a', 'nothing');
