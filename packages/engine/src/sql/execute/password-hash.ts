import { SqlError, notSupported } from "#base/errors.ts";
import { isMd5Salt, md5Crypt } from "#sql/types/pgcrypto/md5-crypt.ts";
import { inSteps } from "./pacer.ts";
import { statementContext } from "./statement-context.ts";
import type { StatementRun } from "./statement-run.ts";

/** This takes some seconds. One round more takes twice as long, and the hashes of other sessions wait for it. */
const roundsMax = 15;
/** Each of its rounds reads the password twice, in one go. */
const md5PasswordLengthMax = 100_000;

/** The hash of a password under a salt, or under the hash that it is compared with: crypt() of pgcrypto. */
export function hashPassword(
  password: string,
  salt: string,
  { pacer, context }: StatementRun,
): Promise<string> {
  if (salt.length < 2) throw invalidSalt();
  if (isMd5Salt(salt)) {
    if (password.length <= md5PasswordLengthMax) return inSteps(md5Crypt(password, salt), pacer);
    throw new SqlError(
      "program_limit_exceeded",
      `a password for a salt of MD5 may have ${md5PasswordLengthMax} characters`,
    );
  }
  if (!salt.startsWith("$2a$"))
    throw notSupported("crypt with a salt that is not of bcrypt or MD5");
  const [used, digits] = /^\$2a\$(\d\d)\$[./\dA-Za-z]{22}/.exec(salt) ?? [];
  const rounds = Number(digits);
  if (used === undefined || rounds < 4 || rounds > 31) throw invalidSalt();
  if (rounds > roundsMax) throw notSupported(`crypt with more than ${roundsMax} rounds`);
  return pacer.waitFor((signal) => statementContext(context).server.bcrypt(password, used, signal));
}

function invalidSalt(): SqlError {
  return new SqlError("invalid_parameter_value", "invalid salt");
}
