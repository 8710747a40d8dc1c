/*
 * Names without quotes and the words of patterns have no case beyond ASCII, as in PostgreSQL: `Äpfel` keeps its `Ä`. JavaScript's own
 * functions would also change lengths, and make keywords of other letters: the capitals of `ß` are `SS`.
 */

export function lowerAscii(text: string): string {
  return text.replaceAll(/[A-Z]+/g, (letters) => letters.toLowerCase());
}

export function upperAscii(text: string): string {
  return text.replaceAll(/[a-z]+/g, (letters) => letters.toUpperCase());
}
