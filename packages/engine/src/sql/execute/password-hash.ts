import { decodeBase64, encodeBase64 } from "bcryptjs";
import { SqlError, notSupported } from "#base/errors.ts";
import { bcryptSteps } from "#sql/types/pgcrypto/bcrypt.ts";
import type { Steps } from "#sql/types/steps.ts";

/** This takes some seconds. One round more takes twice as long. */
const roundsMax = 15;

/** The hash of a password under a salt, or under the hash that it is compared with: crypt() of pgcrypto. */
export function* hashPassword(password: string, salt: string): Steps<string> {
  if (salt.length < 2) throw invalidSalt();
  if (!salt.startsWith("$2a$")) throw notSupported("crypt with a salt that is not of bcrypt");
  const [used, digits] = /^\$2a\$(\d\d)\$[./\dA-Za-z]{22}/.exec(salt) ?? [];
  const rounds = Number(digits);
  if (used === undefined || rounds < 4 || rounds > 31) throw invalidSalt();
  if (rounds > roundsMax) throw notSupported(`crypt with more than ${roundsMax} rounds`);
  const head = used.slice(0, -22);
  const bytes = Uint8Array.from(decodeBase64(used.slice(-22), 16));
  const hash = yield* bcryptSteps(password, bytes, rounds);
  return head + encodeBase64(bytes, bytes.length) + encodeBase64(hash, hash.length);
}

function invalidSalt(): SqlError {
  return new SqlError("invalid_parameter_value", "invalid salt");
}
