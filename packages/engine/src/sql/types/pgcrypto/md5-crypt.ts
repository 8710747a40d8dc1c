import { createHash } from "node:crypto";
import type { Steps } from "#base/steps.ts";

const magic = "$1$";
const rounds = 1_000;
const alphabet = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
/** The bytes of the digest that each group of digits stands for, the highest first. */
const groups = [[0, 6, 12], [1, 7, 13], [2, 8, 14], [3, 9, 15], [4, 10, 5], [11]] as const;

export function isMd5Salt(salt: string): boolean {
  return salt.startsWith(magic);
}

/** Takes six random bytes. */
export function md5Salt(random: Uint8Array): string {
  return magic + digitsOf([...random.subarray(0, 3)]) + digitsOf([...random.subarray(3, 6)]);
}

/** The hashes that begin with $1$. They are too weak for new passwords, but applications have stored them. Each round reads the password. */
export function* md5Crypt(password: string, setting: string): Steps<string> {
  const secret = Buffer.from(password, "utf8");
  const [named = ""] = setting.slice(magic.length, magic.length + 8).split("$");
  const salt = Buffer.from(named, "utf8").subarray(0, 8);
  const mixed = md5([secret, salt, secret]);
  const lengthBits: Uint8Array[] = [];
  for (let bits = secret.length; bits > 0; bits >>= 1) {
    lengthBits.push(bits & 1 ? Buffer.of(0) : secret.subarray(0, 1));
  }
  const padding = Buffer.alloc(secret.length, mixed);
  let digest = md5([secret, Buffer.from(magic), salt, padding, ...lengthBits]);
  for (let round = 0; round < rounds; round++) {
    const [first, last] = round & 1 ? [secret, digest] : [digest, secret];
    digest = md5([first, ...(round % 3 ? [salt] : []), ...(round % 7 ? [secret] : []), last]);
    yield;
  }
  const digits = groups.map((places) => digitsOf(places.map((at) => digest[at] ?? 0)));
  return `${magic}${salt.toString("utf8")}$${digits.join("")}`;
}

function md5(parts: readonly Uint8Array[]): Buffer {
  return parts.reduce((hash, part) => hash.update(part), createHash("md5")).digest();
}

/** Six bits each, the lowest first. */
function digitsOf(bytes: readonly number[]): string {
  const bits = bytes.reduce((sum, byte) => (sum << 8) | byte, 0);
  return Array.from(
    { length: bytes.length + 1 },
    (_, at) => alphabet[(bits >> (6 * at)) & 63],
  ).join("");
}
