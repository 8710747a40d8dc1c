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
  const type = isCidr ? "cidr" : "inet";
  const [, address = "", length] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(text) ?? [];
  const given = length === undefined ? undefined : Number(length);
  const writtenBytes = address.split(".").length;
  const mayBeShort = isCidr || (given !== undefined && Math.floor(given / 8) <= writtenBytes);
  const parsed = address.includes(":")
    ? parseVersion6(address)
    : parseVersion4(address, mayBeShort);
  if (parsed === undefined) throw invalidSyntax(type, text);
  const bits = given ?? parsed.bits;
  if (bits > bitsMaxOf(parsed)) throw invalidSyntax(type, text);
  const result = { bytes: parsed.bytes, bits };
  if (isCidr && !isNetwork(result)) {
    throw new SqlError("invalid_text_representation", `invalid cidr value: "${text}"`, {
      detail: "Value has bits set to right of mask.",
    });
  }
  return result;
}

function parseVersion4(text: string, mayBeShort: boolean): NetworkAddress | undefined {
  const parts = text.split(".");
  const isValid = parts.every((part) => /^\d{1,3}$/.test(part) && Number(part) < 256);
  if (!isValid || parts.length > 4 || (parts.length < 4 && !mayBeShort)) return undefined;
  const bytes = Uint8Array.from({ length: 4 }, (_, at) => Number(parts[at] ?? 0));
  // What is left out is not part of the network; of what is there, classes decide as they once did.
  const [first = 0] = bytes;
  const byClass = first >= 240 ? 32 : first >= 224 ? 8 : first >= 192 ? 24 : first >= 128 ? 16 : 8;
  const bits = parts.length === 4 ? 32 : Math.max(byClass, parts.length * 8);
  // All of multicast is one network.
  return { bytes, bits: bits === 8 && first === 224 ? 4 : bits };
}

function parseVersion6(text: string): NetworkAddress | undefined {
  const halves = text.split("::");
  if (halves.length > 2) return undefined;
  const [head, tail] = halves.map((half) => (half === "" ? [] : groupsOf(half.split(":"))));
  if (head === undefined || (halves.length === 2 && tail === undefined)) return undefined;
  const missing = 8 - head.length - (tail?.length ?? 0);
  if (halves.length === 2 ? missing < 1 : missing !== 0) return undefined;
  const groups = [...head, ...Array.from({ length: missing }, () => 0), ...(tail ?? [])];
  const bytes = Uint8Array.from(groups.flatMap((group) => [group >> 8, group & 0xff]));
  return { bytes, bits: 128 };
}

/** The last two may be written as an address of IPv4. */
function groupsOf(parts: readonly string[]): readonly number[] | undefined {
  const groups: number[] = [];
  for (const [at, part] of parts.entries()) {
    if (at === parts.length - 1 && part.includes(".")) {
      const version4 = parseVersion4(part, false);
      if (version4 === undefined) return undefined;
      const [a = 0, b = 0, c = 0, d = 0] = version4.bytes;
      groups.push(a * 256 + b, c * 256 + d);
    } else if (/^[\da-f]{1,4}$/i.test(part)) groups.push(Number.parseInt(part, 16));
    else return undefined;
  }
  return groups;
}

/** Without the length of the network. */
export function formatAddress(bytes: Uint8Array): string {
  if (bytes.length === 4) return bytes.join(".");
  const groups = Array.from({ length: 8 }, (_, at) => {
    return (bytes[at * 2] ?? 0) * 256 + (bytes[at * 2 + 1] ?? 0);
  });
  const { start, length } = longestZeros(groups);
  const hex = (part: readonly number[]) => part.map((group) => group.toString(16)).join(":");
  if (length < 2) return hex(groups);
  const isVersion4 = start === 0 && (length === 6 || (length === 5 && groups[5] === 0xffff));
  if (isVersion4) return `::${length === 5 ? "ffff:" : ""}${bytes.subarray(12).join(".")}`;
  return `${hex(groups.slice(0, start))}::${hex(groups.slice(start + length))}`;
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

/** The bytes with all bits from this one on set to 0, or to 1. */
export function withHostBits(bytes: Uint8Array, bits: number, areSet: boolean): Uint8Array {
  return bytes.map((byte, at) => {
    const host = 0xff >> Math.min(8, Math.max(0, bits - at * 8));
    return areSet ? byte | host : byte & ~host;
  });
}

export function isNetwork({ bytes, bits }: NetworkAddress): boolean {
  return Buffer.compare(bytes, withHostBits(bytes, bits, false)) === 0;
}

/** IPv4 first; then by network, the larger one first, and by address. */
export function compareAddresses(left: NetworkAddress, right: NetworkAddress): number {
  if (left.bytes.length !== right.bytes.length) return left.bytes.length - right.bytes.length;
  const shared = Math.min(left.bits, right.bits);
  return (
    Buffer.compare(
      withHostBits(left.bytes, shared, false),
      withHostBits(right.bytes, shared, false),
    ) ||
    left.bits - right.bits ||
    Buffer.compare(left.bytes, right.bytes)
  );
}

/** Whether all addresses of the first network belong to the second. */
export function isWithin(inner: NetworkAddress, outer: NetworkAddress): boolean {
  return (
    inner.bytes.length === outer.bytes.length &&
    inner.bits >= outer.bits &&
    Buffer.compare(
      withHostBits(inner.bytes, outer.bits, false),
      withHostBits(outer.bytes, outer.bits, false),
    ) === 0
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
