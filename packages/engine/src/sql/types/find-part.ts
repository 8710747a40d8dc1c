/**
 * V8 finds a part of up to 250 code units in linear time. For a longer one it may compare the whole part at each place of
 * the text, which takes minutes for some megabytes.
 */
export const nativePartMax = 128;

/** As `indexOf`, in a time that is linear in both lengths. */
export function findPart(text: string, part: string, from = 0): number {
  if (part.length <= nativePartMax) return text.indexOf(part, from);
  if (text.length - from < part.length) return -1;
  const head = part.slice(0, nativePartMax);
  const first = text.indexOf(head, from);
  if (first === -1 || text.startsWith(part, first)) return first;
  // Knuth, Morris and Pratt: after a mismatch, the end of what has matched may be the beginning of the part.
  const borders = new Int32Array(part.length);
  const extended = (length: number, unit: number): number => {
    let matched = length;
    while (matched > 0 && unit !== part.charCodeAt(matched)) matched = borders[matched - 1] ?? 0;
    return unit === part.charCodeAt(matched) ? matched + 1 : 0;
  };
  for (let at = 1; at < part.length; at++) {
    borders[at] = extended(borders[at - 1] ?? 0, part.charCodeAt(at));
  }
  for (let at = first, matched = 0; at < text.length; at++) {
    matched = extended(matched, text.charCodeAt(at));
    if (matched === part.length) return at + 1 - matched;
  }
  return -1;
}

/** As `split`, for a delimiter that is not empty. */
export function splitAtParts(text: string, delimiter: string, piecesMax: number): string[] {
  if (delimiter.length <= nativePartMax) return text.split(delimiter, piecesMax);
  const pieces: string[] = [];
  for (let at = 0; at !== -1 && pieces.length < piecesMax;) {
    const found = findPart(text, delimiter, at);
    pieces.push(text.slice(at, found === -1 ? undefined : found));
    at = found === -1 ? -1 : found + delimiter.length;
  }
  return pieces;
}
