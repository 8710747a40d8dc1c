import { SqlError } from "#base/errors.ts";
import { invalidSyntax } from "./scalar-text.ts";

/** An address and how many of its bits name its network. `bytes` are 4 of IPv4, or 16 of IPv6. */
export interface NetworkAddress {
  readonly bytes: Uint8Array;
  readonly bits: number;
}

export function bitsMaxOf({ bytes }: Pick<NetworkAddress, "bytes">): number {
  return bytes.length * 8;
}

/**
 * `isCidr`: a network may be written short, as 10.1, and has no bits beyond its own. An address may be written short only
 * with a length that needs no more of it, as 10.1/16.
 */
export function parseNetworkAddress(text: string, isCidr: boolean): NetworkAddress {
  const slash = text.indexOf("/");
  const end = slash === -1 ? text.length : slash;
  const given = slash === -1 ? undefined : shortDecimal(text, slash + 1, text.length);
  const parsed = text.includes(":")
    ? parseVersion6(text, end)
    : parseVersion4(text, end, isCidr ? 0 : (given ?? 32));
  const bits = given ?? parsed?.bits ?? -1;
  if (parsed === undefined || bits < 0 || bits > bitsMaxOf(parsed)) {
    throw invalidSyntax(isCidr ? "cidr" : "inet", text);
  }
  const result = { bytes: parsed.bytes, bits };
  if (isCidr && !isNetwork(result)) {
    throw new SqlError("invalid_text_representation", `invalid cidr value: "${text}"`, {
      detail: "Value has bits set to right of mask.",
    });
  }
  return result;
}

const [dot, colon, zero] = [0x2e, 0x3a, 0x30];

/** -1 unless the text has one to three digits there. */
function shortDecimal(text: string, start: number, end: number): number {
  let value = end > start && end <= start + 3 ? 0 : -1;
  for (let at = start; at < end && value >= 0; at++) {
    const digit = text.charCodeAt(at) - zero;
    value = digit >= 0 && digit <= 9 ? 10 * value + digit : -1;
  }
  return value;
}

/** Reads up to four numbers with dots between them into the bytes from `to` on. Returns how many; 0 if the text is none such. */
function readDotted(text: string, start: number, end: number, bytes: Uint8Array, to = 0): number {
  for (let count = 0, from = start; count < 4;) {
    let stop = from;
    while (stop < end && text.charCodeAt(stop) !== dot) stop++;
    const value = shortDecimal(text, from, stop);
    if (value < 0 || value > 255) return 0;
    bytes[to + count++] = value;
    if (stop === end) return count;
    from = stop + 1;
  }
  return 0;
}

/** The whole bytes of `writtenBits` have to be written. */
function parseVersion4(text: string, end: number, writtenBits: number): NetworkAddress | undefined {
  const bytes = new Uint8Array(4);
  const count = readDotted(text, 0, end, bytes);
  if (count === 4) return { bytes, bits: 32 };
  if (count === 0 || count < Math.floor(writtenBits / 8)) return undefined;
  // What is left out is not part of the network; of what is there, classes decide as they once did.
  const [first = 0] = bytes;
  const byClass = first >= 240 ? 32 : first >= 224 ? 8 : first >= 192 ? 24 : first >= 128 ? 16 : 8;
  const bits = Math.max(byClass, count * 8);
  // All of multicast is one network.
  return { bytes, bits: bits === 8 && first === 224 ? 4 : bits };
}

/** Groups of up to four hexadecimal digits. `::` stands for one or more of zeros, and the last two may be an address of IPv4. */
function parseVersion6(text: string, end: number): NetworkAddress | undefined {
  const bytes = new Uint8Array(16);
  let length = 0;
  let gap = text.startsWith("::") ? 0 : -1;
  for (let at = gap === 0 ? 2 : 0; at < end;) {
    const start = at;
    let group = 0;
    for (let digit; at < end && (digit = hexDigit(text.charCodeAt(at))) >= 0; at++) {
      group = 16 * group + digit;
    }
    if (at < end && text.charCodeAt(at) === dot) {
      if (length > 12 || readDotted(text, start, end, bytes, length) !== 4) return undefined;
      length += 4;
      break;
    }
    if (at === start || at > start + 4 || length === 16) return undefined;
    bytes[length++] = group >> 8;
    bytes[length++] = group;
    if (at === end) break;
    if (text.charCodeAt(at++) !== colon || at === end) return undefined;
    if (text.charCodeAt(at) !== colon) continue;
    if (gap !== -1) return undefined;
    gap = length;
    at++;
  }
  if ((gap === -1) !== (length === 16)) return undefined;
  for (let at = length - 1; gap !== -1 && at >= gap; at--) {
    bytes[at + 16 - length] = bytes[at] ?? 0;
    bytes[at] = 0;
  }
  return { bytes, bits: 128 };
}

/** -1 if it is none. */
function hexDigit(code: number): number {
  if (code >= zero && code <= zero + 9) return code - zero;
  const letter = (code | 0x20) - 0x61;
  return letter >= 0 && letter < 6 ? letter + 10 : -1;
}

/** Without the length of the network. */
export function formatAddress(bytes: Uint8Array): string {
  if (bytes.length === 4) return dotted(bytes, 0);
  const groups: number[] = [];
  for (let at = 0; at < 16; at += 2) groups.push((bytes[at] ?? 0) * 256 + (bytes[at + 1] ?? 0));
  const { start, length } = longestZeros(groups);
  if (length < 2) return hexGroups(groups, 0, 8);
  const isVersion4 = start === 0 && (length === 6 || (length === 5 && groups[5] === 0xffff));
  if (isVersion4) return `::${length === 5 ? "ffff:" : ""}${dotted(bytes, 12)}`;
  return `${hexGroups(groups, 0, start)}::${hexGroups(groups, start + length, 8)}`;
}

function dotted(bytes: Uint8Array, at: number): string {
  return `${bytes[at]}.${bytes[at + 1]}.${bytes[at + 2]}.${bytes[at + 3]}`;
}

function hexGroups(groups: readonly number[], from: number, to: number): string {
  let text = "";
  for (let at = from; at < to; at++) text += `${at > from ? ":" : ""}${groups[at]?.toString(16)}`;
  return text;
}

function longestZeros(groups: readonly number[]): { start: number; length: number } {
  let longest = { start: 0, length: 0 };
  let length = 0;
  for (const [at, group] of groups.entries()) {
    length = group === 0 ? length + 1 : 0;
    if (length > longest.length) longest = { start: at - length + 1, length };
  }
  return longest;
}

/** The bits of the byte at this place that lie behind the first `bits` of an address. */
function hostMask(bits: number, at: number): number {
  return 0xff >> Math.min(8, Math.max(0, bits - at * 8));
}

/** The bytes with all bits from this one on set to 0, or to 1. */
export function withHostBits(bytes: Uint8Array, bits: number, areSet: boolean): Uint8Array {
  const changed = new Uint8Array(bytes.length);
  for (let at = 0; at < bytes.length; at++) {
    const host = hostMask(bits, at);
    changed[at] = areSet ? (bytes[at] ?? 0) | host : (bytes[at] ?? 0) & ~host;
  }
  return changed;
}

export function isNetwork({ bytes, bits }: NetworkAddress): boolean {
  return bytes.every((byte, at) => (byte & hostMask(bits, at)) === 0);
}

/** Of two addresses of one family, by their first bits. */
function compareFirstBits(left: Uint8Array, right: Uint8Array, bits: number): number {
  for (let at = 0; 8 * at < bits; at++) {
    const mask = ~hostMask(bits, at);
    const order = ((left[at] ?? 0) & mask) - ((right[at] ?? 0) & mask);
    if (order !== 0) return order;
  }
  return 0;
}

/** IPv4 first; then by network, the larger one first, and by address. */
export function compareAddresses(left: NetworkAddress, right: NetworkAddress): number {
  return (
    left.bytes.length - right.bytes.length ||
    compareFirstBits(left.bytes, right.bytes, Math.min(left.bits, right.bits)) ||
    left.bits - right.bits ||
    compareFirstBits(left.bytes, right.bytes, bitsMaxOf(left))
  );
}

/** Whether all addresses of the first network belong to the second. */
export function isWithin(inner: NetworkAddress, outer: NetworkAddress): boolean {
  return (
    inner.bytes.length === outer.bytes.length &&
    inner.bits >= outer.bits &&
    compareFirstBits(inner.bytes, outer.bytes, outer.bits) === 0
  );
}

/** The smallest network that has both. */
export function commonNetwork(left: NetworkAddress, right: NetworkAddress): NetworkAddress {
  if (left.bytes.length !== right.bytes.length) {
    throw new SqlError("invalid_parameter_value", "cannot merge addresses from different families");
  }
  for (let bits = Math.min(left.bits, right.bits); ; bits--) {
    const network = { bytes: withHostBits(left.bytes, bits, false), bits };
    if (bits === 0 || isWithin(right, network)) return network;
  }
}
