import { createHash, createHmac } from "node:crypto";
import { encodeBase64 } from "bcryptjs";
import { SqlError, notSupported } from "#base/errors.ts";
import { bytea, int4, scalar, text } from "./define.ts";
import type { Extension } from "./extensions.ts";
import type { EvalContext } from "./function.ts";
import { byteFunctions } from "./functions-bytes.ts";
import { cipherFunctions } from "./pgcrypto/cipher-functions.ts";
import { md5Salt } from "./pgcrypto/md5-crypt.ts";
import { byExecutor } from "./waiting-function.ts";

const randomBytesMax = 1_024;

/** `make` throws for algorithms that the platform does not have. */
function withAlgorithm<T>(type: string, make: (algorithm: string) => T): T {
  const algorithm = type.toLowerCase();
  try {
    return make(algorithm);
  } catch {
    throw new SqlError(
      "invalid_parameter_value",
      `Cannot use "${algorithm}": No such hash algorithm`,
    );
  }
}

function digest(data: Uint8Array | string, type: string): Uint8Array {
  return withAlgorithm(type, createHash).update(data).digest();
}

function hmac(data: Uint8Array | string, key: Uint8Array | string, type: string): Uint8Array {
  return withAlgorithm(type, (algorithm) => createHmac(algorithm, key))
    .update(data)
    .digest();
}

const roundsDefault = 6;
const roundsMin = 4;
const roundsMax = 31;

/** DES is left out: it reads eight characters of a password. The rounds of bcrypt are powers of two. */
function genSalt(type: string, rounds: number, context: EvalContext): string {
  const kind = type.toLowerCase();
  if (["des", "xdes"].includes(kind)) throw notSupported(`gen_salt('${kind}')`);
  if (kind === "md5") return md5Salt(context.randomBytes(6));
  if (kind !== "bf") {
    throw new SqlError("invalid_parameter_value", "gen_salt: Unknown salt algorithm");
  }
  const count = rounds === 0 ? roundsDefault : rounds;
  if (count < roundsMin || count > roundsMax) {
    throw new SqlError("invalid_parameter_value", "gen_salt: Incorrect number of rounds");
  }
  return `$2a$${String(count).padStart(2, "0")}$${encodeBase64(context.randomBytes(16), 16)}`;
}

/** Without public keys, whose functions `absent-names.ts` lists. */
export const pgcrypto: Extension = {
  name: "pgcrypto",
  version: "1.3",
  comment: "cryptographic functions",
  functions: [
    scalar("digest", [text, text], bytea, digest),
    scalar("digest", [bytea, text], bytea, digest),
    scalar("hmac", [text, text, text], bytea, hmac),
    scalar("hmac", [bytea, bytea, text], bytea, hmac),
    scalar(
      "gen_random_bytes",
      [int4],
      bytea,
      (length, context) => {
        if (length < 1 || length > randomBytesMax) {
          throw new SqlError("external_routine_invocation_exception", "Length not in range");
        }
        return context.randomBytes(length);
      },
      { volatility: "volatile" },
    ),
    scalar("gen_salt", [text], text, (type, context) => genSalt(type, 0, context), {
      volatility: "volatile",
    }),
    scalar("gen_salt", [text, int4], text, genSalt, { volatility: "volatile" }),
    byExecutor("crypt", [text, text], text),
    ...cipherFunctions,
    // PostgreSQL has had it without the extension since version 13.
    ...byteFunctions.filter(({ name }) => name === "gen_random_uuid"),
  ],
};
