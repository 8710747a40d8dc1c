-- A character beyond U+FFFF is one character, and so is a collating element.
SELECT 'a%' SIMILAR TO 'a😀%' ESCAPE '😀', 'ab' SIMILAR TO 'a😀%' ESCAPE '😀', 'a😀' SIMILAR TO 'a😀😀' ESCAPE '😀';
SELECT substring('abc' SIMILAR 'a😀"b😀"c' ESCAPE '😀');
SELECT decode('😀', 'base64');
SELECT '-' ~ '[[.-.]]', '😀' ~ '[[.😀.]]', 'a' ~ '[[=a=]]', 'b' ~ '[[.a.]-c]';
SELECT 'a' ~ '[[..]]';
