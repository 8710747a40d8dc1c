import { SqlError } from "#base/errors.ts";
import type { BinaryReader } from "#sql/types/binary-reader.ts";
import { cast } from "#sql/types/cast-table.ts";
import { bool, bpchar, int4, int8, scalar, text, varchar } from "#sql/types/define.ts";
import type { ArgType } from "#sql/types/define.ts";
import type { ScalarFunction, SqlFunction } from "#sql/types/function.ts";
import {
  bitsMaxOf,
  commonNetwork,
  compareAddresses,
  formatAddress,
  isNetwork,
  isWithin,
  parseNetworkAddress,
  withHostBits,
  type NetworkAddress,
} from "#sql/types/network-address.ts";
import { defineType, type SqlType } from "#sql/types/sql-type.ts";
import { citext } from "./citext.ts";
import { textCodec, textHash } from "./string-forms.ts";

/* Addresses and networks. A datum is the address with the length of its network, even where the text leaves that out. */

const inet: ArgType<string> = { oid: 869 };
const cidr: ArgType<string> = { oid: 650 };

/** How the binary form names the two families. */
const families: ReadonlyMap<number, number> = new Map([
  [4, 2],
  [16, 3],
]);

function addressOf(datum: string): NetworkAddress {
  return parseNetworkAddress(datum, false);
}

function datumOf({ bytes, bits }: NetworkAddress): string {
  return `${formatAddress(bytes)}/${bits}`;
}

function networkOf({ bytes, bits }: NetworkAddress): NetworkAddress {
  return { bytes: withHostBits(bytes, bits, false), bits };
}

/** An address that is not said to be part of a network stands alone. */
function showInet(datum: string): string {
  const whole = datum.includes(":") ? "/128" : "/32";
  return datum.endsWith(whole) ? datum.slice(0, -whole.length) : datum;
}

/** `10.1/16`: without the bytes that a network of IPv4 leaves open. */
function shortNetwork(datum: string): string {
  const { bytes, bits } = addressOf(datum);
  if (bytes.length !== 4) return datum;
  return `${bytes.subarray(0, Math.max(1, Math.ceil(bits / 8))).join(".")}/${bits}`;
}

/** A stored datum that `addressOf` refuses would fail every query that compares its column. */
function readAddress(reader: BinaryReader, name: "inet" | "cidr"): NetworkAddress {
  const invalid = (part: string) =>
    new SqlError("invalid_binary_representation", `invalid ${part} in external "${name}" value`);
  const [family, bits = 0, , length] = reader.bytes(4);
  const [expectedLength] = [...families].find(([, known]) => known === family) ?? [];
  if (expectedLength === undefined) throw invalid("address family");
  if (bits > 8 * expectedLength) throw invalid("bits");
  if (length !== expectedLength) throw invalid("length");
  const address = { bytes: Uint8Array.from(reader.bytes(length)), bits };
  if (name === "inet" || isNetwork(address)) return address;
  throw new SqlError("invalid_binary_representation", 'invalid external "cidr" value', {
    detail: "Value has bits set to right of mask.",
  });
}

function defineAddress(
  { oid }: ArgType<string>,
  name: "inet" | "cidr",
  parts: {
    readonly casts?: SqlType["casts"];
    readonly operators?: readonly ScalarFunction[];
    readonly functions?: readonly SqlFunction[];
  },
): SqlType {
  const isCidr = name === "cidr";
  return defineType<string>({
    sinceClusterVersion: 3,
    oid,
    arrayOid: isCidr ? 651 : 1041,
    name,
    length: -1,
    byValue: false,
    category: "I",
    preferred: !isCidr,
    alignment: "i",
    storage: "m",
    text: {
      parse: (source) => datumOf(parseNetworkAddress(source, isCidr)),
      formatter: () => (isCidr ? String : showInet),
      dependsOn: "nothing",
    },
    binary: {
      read: (reader) => datumOf(readAddress(reader, name)),
      write: (datum) => {
        const { bytes, bits } = addressOf(datum);
        const head = [families.get(bytes.length) ?? 0, bits, isCidr ? 1 : 0, bytes.length];
        return Uint8Array.from([...head, ...bytes]);
      },
    },
    order: {
      compare: (left, right) =>
        left === right ? 0 : compareAddresses(addressOf(left), addressOf(right)),
      operators: isCidr ? "none" : "compare",
      hasExtremes: !isCidr,
    },
    hash: textHash,
    key: {
      write: (writer, datum) => {
        const { bytes, bits } = addressOf(datum);
        writer
          .u8(bytes.length)
          .raw(withHostBits(bytes, bits, false))
          .u8(bits)
          .raw(bytes);
      },
      read: (reader) => {
        const length = reader.u8();
        reader.raw(length);
        const bits = reader.u8();
        return datumOf({ bytes: Uint8Array.from(reader.raw(length)), bits });
      },
    },
    value: textCodec,
    column: "nested",
    ...parts,
  });
}

function comparing(
  symbol: string,
  holds: (left: NetworkAddress, right: NetworkAddress) => boolean,
): ScalarFunction {
  return scalar(symbol, [inet, inet], bool, (left, right) =>
    holds(addressOf(left), addressOf(right)),
  );
}

function withLength(datum: string, bits: number): NetworkAddress {
  const address = addressOf(datum);
  const max = bitsMaxOf(address);
  if (bits < -1 || bits > max) {
    throw new SqlError("invalid_parameter_value", `invalid mask length: ${bits}`);
  }
  return { bytes: address.bytes, bits: bits === -1 ? max : bits };
}

/** The least or the greatest of all values that lie within a network. */
export function endOfNetwork(datum: string, isGreatest: boolean): string {
  const address = addressOf(datum);
  const bytes = withHostBits(address.bytes, address.bits, isGreatest);
  return datumOf({ bytes, bits: isGreatest ? bitsMaxOf(address) : address.bits });
}

function masked(datum: string, areHostBits: boolean): string {
  const { bytes, bits } = addressOf(datum);
  const hostBits = withHostBits(new Uint8Array(bytes.length), bits, true);
  const mask = areHostBits ? hostBits : hostBits.map((byte) => ~byte);
  return datumOf({ bytes: mask, bits: bytes.length * 8 });
}

/** The address as one number. */
function numberOf({ bytes }: NetworkAddress): bigint {
  return bytes.reduce((number, byte) => number * 256n + BigInt(byte), 0n);
}

/** The address so many places on, in a network of the same length. */
function moved(datum: string, by: bigint): string {
  const { bytes, bits } = addressOf(datum);
  const number = numberOf({ bytes, bits }) + by;
  if (number < 0n || number >= 256n ** BigInt(bytes.length)) throw outOfRange();
  const made = bytes.map((_, at) => Number((number >> BigInt(8 * (bytes.length - 1 - at))) & 255n));
  return datumOf({ bytes: made, bits });
}

function distance(left: string, right: string): bigint {
  const [from, to] = [addressOf(right), addressOf(left)];
  if (from.bytes.length !== to.bytes.length) {
    throw new SqlError("invalid_parameter_value", "cannot subtract inet values of different sizes");
  }
  const difference = numberOf(to) - numberOf(from);
  if (BigInt.asIntN(64, difference) !== difference) throw outOfRange();
  return difference;
}

function outOfRange(): SqlError {
  return new SqlError("numeric_value_out_of_range", "result is out of range");
}

function combining(
  symbol: "&" | "|",
  word: "AND" | "OR",
  combine: (left: number, right: number) => number,
): ScalarFunction {
  return scalar(symbol, [inet, inet], inet, (leftDatum, rightDatum) => {
    const [left, right] = [addressOf(leftDatum), addressOf(rightDatum)];
    if (left.bytes.length !== right.bytes.length) {
      throw new SqlError(
        "invalid_parameter_value",
        `cannot ${word} inet values of different sizes`,
      );
    }
    const bytes = left.bytes.map((byte, at) => combine(byte, right.bytes[at] ?? 0));
    return datumOf({ bytes, bits: Math.max(left.bits, right.bits) });
  });
}

export const inetType = defineAddress(inet, "inet", {
  casts: [
    cast(inet, cidr, "assignment", (datum) => datumOf(networkOf(addressOf(datum)))),
    // Unlike the output function, a cast always writes the length.
    ...[text, varchar, bpchar, citext].map((type) => cast(inet, type, "assignment", String)),
  ],
  operators: [
    comparing("<<", (left, right) => left.bits > right.bits && isWithin(left, right)),
    comparing("<<=", isWithin),
    comparing(">>", (left, right) => right.bits > left.bits && isWithin(right, left)),
    comparing(">>=", (left, right) => isWithin(right, left)),
    comparing("&&", (left, right) => isWithin(left, right) || isWithin(right, left)),
    scalar("+", [inet, int8], inet, moved),
    scalar("+", [int8, inet], inet, (by, address) => moved(address, by)),
    scalar("-", [inet, int8], inet, (address, by) => moved(address, -by)),
    scalar("-", [inet, inet], int8, distance),
    combining("&", "AND", (left, right) => left & right),
    combining("|", "OR", (left, right) => left | right),
    scalar("~", [inet], inet, (datum) => {
      const { bytes, bits } = addressOf(datum);
      return datumOf({ bytes: bytes.map((byte) => ~byte), bits });
    }),
  ],
  functions: [
    scalar("host", [inet], text, (datum) => datum.slice(0, datum.indexOf("/"))),
    scalar("text", [inet], text, String),
    scalar("abbrev", [inet], text, showInet),
    scalar("family", [inet], int4, (datum) => (addressOf(datum).bytes.length === 4 ? 4 : 6)),
    scalar("masklen", [inet], int4, (datum) => addressOf(datum).bits),
    scalar("set_masklen", [inet, int4], inet, (datum, bits) => datumOf(withLength(datum, bits))),
    scalar("network", [inet], cidr, (datum) => datumOf(networkOf(addressOf(datum)))),
    scalar("netmask", [inet], inet, (datum) => masked(datum, false)),
    scalar("hostmask", [inet], inet, (datum) => masked(datum, true)),
    scalar("broadcast", [inet], inet, (datum) => {
      const { bytes, bits } = addressOf(datum);
      return datumOf({ bytes: withHostBits(bytes, bits, true), bits });
    }),
    scalar("inet_merge", [inet, inet], cidr, (left, right) =>
      datumOf(commonNetwork(addressOf(left), addressOf(right))),
    ),
    scalar("inet_same_family", [inet, inet], bool, (left, right) => {
      return addressOf(left).bytes.length === addressOf(right).bytes.length;
    }),
  ],
});

export const cidrType = defineAddress(cidr, "cidr", {
  casts: [cast(cidr, inet, "implicit", (datum) => datum)],
  functions: [
    scalar("abbrev", [cidr], text, shortNetwork),
    scalar("set_masklen", [cidr, int4], cidr, (datum, bits) =>
      datumOf(networkOf(withLength(datum, bits))),
    ),
  ],
});
