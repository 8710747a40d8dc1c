import { SqlError } from "#base/errors.ts";
import { bytea, scalar, text } from "#sql/types/define.ts";
import type { EvalContext, ScalarFunction } from "#sql/types/function.ts";
import { decodeText } from "#sql/types/utf8.ts";
import { transform } from "./ciphers.ts";
import { armor, dearmor, decryptMessage, encryptMessage, readOptions } from "./openpgp.ts";

const withOptions = { defaults: [""] } as const;
const salted = { ...withOptions, volatility: "volatile" } as const;

function encrypt(
  data: Uint8Array | string,
  password: string,
  options: string,
  context: EvalContext,
): Uint8Array {
  const isText = typeof data === "string";
  const message = { data: isText ? Buffer.from(data, "utf8") : data, isText };
  const random = (bytes: number): Uint8Array => context.randomBytes(bytes);
  return encryptMessage(message, password, { cipher: readOptions(options), random });
}

function decrypt(bytes: Uint8Array, password: string, options: string) {
  readOptions(options);
  return decryptMessage(bytes, password);
}

export const cipherFunctions: readonly ScalarFunction[] = [
  ...(["encrypt", "decrypt"] as const).flatMap((name) => [
    scalar(name, [bytea, bytea, text], bytea, (data, key, type) =>
      transform(name, data, { type, key }),
    ),
    scalar(`${name}_iv`, [bytea, bytea, bytea, text], bytea, (data, key, iv, type) =>
      transform(name, data, { type, key, iv }),
    ),
  ]),
  scalar("pgp_sym_encrypt", [text, text, text], bytea, encrypt, salted),
  scalar("pgp_sym_encrypt_bytea", [bytea, text, text], bytea, encrypt, salted),
  scalar(
    "pgp_sym_decrypt",
    [bytea, text, text],
    text,
    (bytes, password, options) => {
      const { data, isText } = decrypt(bytes, password, options);
      if (isText) return decodeText(Buffer.from(data));
      throw new SqlError("external_routine_invocation_exception", "Not text data");
    },
    withOptions,
  ),
  scalar(
    "pgp_sym_decrypt_bytea",
    [bytea, text, text],
    bytea,
    (bytes, password, options) => decrypt(bytes, password, options).data,
    withOptions,
  ),
  scalar("armor", [bytea], text, armor),
  scalar("dearmor", [text], bytea, dearmor),
];
