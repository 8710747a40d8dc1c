import { createCipheriv, createDecipheriv } from "node:crypto";
import { notSupported, SqlError } from "#base/errors.ts";

/* encrypt and decrypt of pgcrypto: a cipher over the bytes, with nothing around it. */

const blockBytes = 16;

interface Cipher {
  readonly algorithm: string;
  readonly key: Uint8Array;
  readonly iv: Uint8Array | null;
  readonly isPadded: boolean;
}

/** Cut, or filled up with zeros. */
function sized(bytes: Uint8Array, length: number): Uint8Array {
  return Buffer.concat([bytes], length);
}

/** `type` is as `aes-cbc/pad:pkcs`. */
function cipherOf(type: string, key: Uint8Array, iv: Uint8Array): Cipher {
  const name = type.toLowerCase();
  if (/^(?:bf|blowfish|3?des3?|cast5)\b/.test(name)) throw notSupported(`the cipher "${name}"`);
  const [known, mode = "cbc", padding = "pkcs"] =
    /^(?:aes|rijndael)(?:-(cbc|ecb))?(?:\/pad:(pkcs|none))?$/.exec(name) ?? [];
  if (known === undefined) {
    throw new SqlError("invalid_parameter_value", `Cannot use "${name}": No such cipher algorithm`);
  }
  const keyBytes = [16, 24].find((length) => key.length <= length) ?? 32;
  return {
    algorithm: `aes-${keyBytes * 8}-${mode}`,
    key: sized(key, keyBytes),
    iv: mode === "ecb" ? null : sized(iv, blockBytes),
    isPadded: padding === "pkcs",
  };
}

export function transform(
  direction: "encrypt" | "decrypt",
  data: Uint8Array,
  how: { readonly type: string; readonly key: Uint8Array; readonly iv?: Uint8Array },
): Uint8Array {
  const { algorithm, key, iv, isPadded } = cipherOf(how.type, how.key, how.iv ?? new Uint8Array(0));
  const isForward = direction === "encrypt";
  const cipher = isForward
    ? createCipheriv(algorithm, key, iv)
    : createDecipheriv(algorithm, key, iv);
  cipher.setAutoPadding(isPadded);
  try {
    return Buffer.concat([cipher.update(data), cipher.final()]);
  } catch (cause) {
    const name = `${direction}${how.iv === undefined ? "" : "_iv"}`;
    const message = `${name} error: ${isForward ? "En" : "De"}cryption failed`;
    throw new SqlError("external_routine_invocation_exception", message, { cause });
  }
}
