import { SqlError, notSupported } from "#base/errors.ts";
import { statementContext } from "./statement-context.ts";
import type { StatementRun } from "./statement-run.ts";

/** This takes some seconds. One round more takes twice as long, and the hashes of other sessions wait for it. */
const roundsMax = 15;

/** The hash of a password under a salt, or under the hash that it is compared with: crypt() of pgcrypto. */
export function hashPassword(
  password: string,
  salt: string,
  { pacer, context }: StatementRun,
): Promise<string> {
  if (salt.length < 2) throw invalidSalt();
  if (!salt.startsWith("$2a$")) throw notSupported("crypt with a salt that is not of bcrypt");
  const [used, digits] = /^\$2a\$(\d\d)\$[./\dA-Za-z]{22}/.exec(salt) ?? [];
  const rounds = Number(digits);
  if (used === undefined || rounds < 4 || rounds > 31) throw invalidSalt();
  if (rounds > roundsMax) throw notSupported(`crypt with more than ${roundsMax} rounds`);
  return pacer.waitFor((signal) => statementContext(context).server.bcrypt(password, used, signal));
}

function invalidSalt(): SqlError {
  return new SqlError("invalid_parameter_value", "invalid salt");
}
