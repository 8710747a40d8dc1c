import { hash } from "bcryptjs";
import { SqlError, notSupported } from "#base/errors.ts";

/** This takes some seconds. One round more takes twice as long, and nothing could stop it. */
const roundsMax = 15;

/** The hash of a password under a salt, or under the hash that it is compared with: crypt() of pgcrypto. */
export function hashPassword(password: string, salt: string): Promise<string> {
  if (salt.length < 2) throw invalidSalt();
  if (!salt.startsWith("$2a$")) throw notSupported("crypt with a salt that is not of bcrypt");
  const [used, digits] = /^\$2a\$(\d\d)\$[./\dA-Za-z]{22}/.exec(salt) ?? [];
  const rounds = Number(digits);
  if (used === undefined || rounds < 4 || rounds > 31) throw invalidSalt();
  if (rounds > roundsMax) throw notSupported(`crypt with more than ${roundsMax} rounds`);
  return hash(password, used);
}

function invalidSalt(): SqlError {
  return new SqlError("invalid_parameter_value", "invalid salt");
}
