import { createCipheriv, createDecipheriv, createHash, timingSafeEqual } from "node:crypto";
import { inflateRawSync, inflateSync } from "node:zlib";
import { notSupported, SqlError } from "#base/errors.ts";

/*
 * Messages under a password, as RFC 4880 has them and pgcrypto writes them by default:
 *
 *   how the key follows from the password (5.3) ── encrypted (5.13): random prefix, the data (5.9), SHA-1 of both (5.14)
 */

const tags = {
  key: 3,
  compressed: 8,
  unprotected: 9,
  literal: 11,
  encrypted: 18,
  check: 19,
} as const;
/** Bytes of their keys, by the numbers of section 9.2. */
const aesKeys: Readonly<Record<number, number>> = { 7: 16, 8: 24, 9: 32 };
const ciphers: Readonly<Record<string, number>> = { aes: 7, aes128: 7, aes192: 8, aes256: 9 };
const hashes: Readonly<Record<number, string>> = { 1: "md5", 2: "sha1", 8: "sha256", 10: "sha512" };
const blockBytes = 16;
const checkBytes = 20;
/** A short message may hold a thousand times its size, and is inflated in one go. */
const inflatedBytesMax = 16 * 2 ** 20;
/** The password is hashed 65,536 bytes long, the least that pgcrypto chooses. */
const countCode = 96;

/** Options that ask for what is done anyway, or change only the size of the message. */
const idleOptions =
  /^(?:compress-(?:algo|level)=\d|s2k-mode=3|s2k-digest-algo=sha1|unicode-mode=[01]|(?:disable-mdc|sess-key|convert-crlf)=0)$/;

export interface Message {
  readonly data: Uint8Array;
  readonly isText: boolean;
}

function failure(message = "Wrong key or corrupt data"): SqlError {
  return new SqlError("external_routine_invocation_exception", message);
}

/** The number of the cipher that the options name. */
export function readOptions(options: string): number {
  let cipher = 7;
  for (const option of options.toLowerCase().replaceAll(/\s/g, "").split(",")) {
    const named = ciphers[/^cipher-algo=(aes\d*)$/.exec(option)?.[1] ?? ""];
    if (named !== undefined) cipher = named;
    else if (option !== "" && !idleOptions.test(option)) throw notSupported(`the option ${option}`);
  }
  return cipher;
}

/** `specifier`: mode, hash, and in most modes salt and count (3.7.1). */
function keyOf(password: string, specifier: Uint8Array, length: number): Uint8Array {
  const [mode = 0, hashNumber = 0] = specifier;
  const algorithm = hashes[hashNumber];
  if (algorithm === undefined) throw failure("Unsupported digest algorithm");
  const once = Buffer.concat([specifier.subarray(2, 10), Buffer.from(password, "utf8")]);
  const code = specifier[10] ?? 0;
  const count = mode === 3 ? (16 + (code & 15)) << ((code >> 4) + 6) : 0;
  const input = count > once.length ? Buffer.alloc(count, once) : once;
  const parts: Buffer[] = [];
  while (Buffer.concat(parts).length < length) {
    parts.push(createHash(algorithm).update(Buffer.alloc(parts.length)).update(input).digest());
  }
  return Buffer.concat(parts, length);
}

function crypted(make: "cipher" | "decipher", key: Uint8Array, data: Uint8Array): Buffer {
  const [algorithm, iv] = [`aes-${key.length * 8}-cfb`, Buffer.alloc(blockBytes)];
  const cipher =
    make === "cipher" ? createCipheriv(algorithm, key, iv) : createDecipheriv(algorithm, key, iv);
  return Buffer.concat([cipher.update(data), cipher.final()]);
}

function packet(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  const head = Buffer.of(0xc0 | tag, 0xff, 0, 0, 0, 0);
  head.writeUInt32BE(length, 2);
  return Buffer.concat([length < 192 ? Buffer.of(0xc0 | tag, length) : head, ...parts]);
}

export function encryptMessage(
  { data, isText }: Message,
  password: string,
  { cipher, random }: { readonly cipher: number; readonly random: (bytes: number) => Uint8Array },
): Uint8Array {
  const specifier = Buffer.concat([Buffer.of(3, 2), random(8), Buffer.of(countCode)]);
  const prefix = random(blockBytes);
  // No file name, and no time.
  const about = Buffer.from(`${isText ? "t" : "b"}\0\0\0\0\0`, "latin1");
  const checked = Buffer.concat([
    prefix,
    prefix.subarray(-2),
    packet(tags.literal, about, data),
    Buffer.of(0xc0 | tags.check, checkBytes),
  ]);
  const plain = Buffer.concat([checked, createHash("sha1").update(checked).digest()]);
  const key = keyOf(password, specifier, aesKeys[cipher] ?? blockBytes);
  return Buffer.concat([
    packet(tags.key, Buffer.of(4, cipher), specifier),
    packet(tags.encrypted, Buffer.of(1), crypted("cipher", key, plain)),
  ]);
}

/** The first packet and what follows it (4.2). */
function readPacket(bytes: Buffer): { tag: number; body: Buffer; rest: Buffer } {
  let at = 0;
  const take = (length: number): Buffer => {
    if (at + length > bytes.length) throw failure();
    return bytes.subarray(at, (at += length));
  };
  const number = (length: number): number => take(length).readUIntBE(0, length);
  const head = number(1);
  if (head < 0x80) throw failure();
  if (head < 0xc0) {
    const body = take((head & 3) === 3 ? bytes.length - at : number(1 << (head & 3)));
    return { tag: (head >> 2) & 15, body, rest: bytes.subarray(at) };
  }
  const parts: Buffer[] = [];
  let first = number(1);
  for (; first >= 224 && first < 255; first = number(1)) parts.push(take(2 ** (first & 31)));
  const length =
    first < 192 ? first : first < 224 ? ((first - 192) << 8) + number(1) + 192 : number(4);
  return {
    tag: head & 63,
    body: Buffer.concat([...parts, take(length)]),
    rest: bytes.subarray(at),
  };
}

function aesKeyBytes(cipher: number | undefined): number {
  const bytes = aesKeys[cipher ?? 0];
  if (bytes === undefined) throw notSupported("a PGP message under another cipher than AES");
  return bytes;
}

/** The packet may have a key of the message's own behind the specifier, encrypted under that of the password. */
function sessionKey(body: Buffer, password: string): Uint8Array {
  const [version, cipher, mode = -1] = body;
  const end = 2 + ([2, 10, undefined, 11][mode] ?? Infinity);
  if (version !== 4 || end > body.length) throw failure();
  const key = keyOf(password, body.subarray(2, end), aesKeyBytes(cipher));
  if (end === body.length) return key;
  const own = crypted("decipher", key, body.subarray(end));
  if (aesKeys[own[0] ?? 0] !== own.length - 1) throw failure();
  return own.subarray(1);
}

export function decryptMessage(bytes: Uint8Array, password: string): Message {
  const first = readPacket(Buffer.from(bytes));
  if (first.tag !== tags.key) throw failure();
  const key = sessionKey(first.body, password);
  const { tag, body } = readPacket(first.rest);
  if (tag === tags.unprotected)
    throw notSupported("a PGP message without a check of its integrity");
  const start = blockBytes + 2;
  if (tag !== tags.encrypted || body.length < 1 + start + 2 + checkBytes) throw failure();
  const plain = crypted("decipher", key, body.subarray(1));
  const check = createHash("sha1").update(plain.subarray(0, -checkBytes)).digest();
  if (!timingSafeEqual(check, plain.subarray(-checkBytes))) throw failure();
  const outer = readPacket(plain.subarray(start, -checkBytes - 2));
  const inner = outer.tag === tags.compressed ? readPacket(inflated(outer.body)) : outer;
  const [format, nameBytes] = inner.body;
  if (inner.tag !== tags.literal || nameBytes === undefined) throw failure();
  return { data: inner.body.subarray(6 + nameBytes), isText: format !== 0x62 };
}

/** The first byte names the method (9.3). */
function inflated(body: Buffer): Buffer {
  const [method] = body;
  const data = body.subarray(1);
  if (method === 0) return data;
  if (method !== 1 && method !== 2) throw failure("Unsupported compression algorithm");
  try {
    return (method === 1 ? inflateRawSync : inflateSync)(data, {
      maxOutputLength: inflatedBytesMax,
    });
  } catch (error) {
    if (!(error instanceof RangeError)) throw failure();
    throw new SqlError(
      "program_limit_exceeded",
      `a compressed PGP message may hold ${inflatedBytesMax} bytes`,
    );
  }
}

/** Of section 6.1. */
function checksum(data: Uint8Array): string {
  let crc = 0xb7_04ce;
  for (const byte of data) {
    crc ^= byte << 16;
    for (let bit = 0; bit < 8; bit++) crc = (crc << 1) ^ (crc & 0x80_0000 ? 0x186_4cfb : 0);
  }
  return Buffer.of(crc >> 16, crc >> 8, crc).toString("base64");
}

export function armor(data: Uint8Array): string {
  const lines = Buffer.from(data)
    .toString("base64")
    .replaceAll(/.{1,76}/g, "$&\n");
  return `-----BEGIN PGP MESSAGE-----\n\n${lines}=${checksum(data)}\n-----END PGP MESSAGE-----\n`;
}

export function dearmor(text: string): Uint8Array {
  const lines = text.split("\n").map((line) => line.trim());
  const begin = lines.findIndex((line) => line.startsWith("-----BEGIN"));
  const blank = lines.indexOf("", begin);
  const end = lines.findIndex((line, at) => at > blank && line.startsWith("-----END"));
  const data = Buffer.from(lines.slice(blank, end - 1).join(""), "base64");
  if (begin >= 0 && blank >= 0 && lines[end - 1] === `=${checksum(data)}`) return data;
  throw failure("Corrupt ascii-armor");
}
