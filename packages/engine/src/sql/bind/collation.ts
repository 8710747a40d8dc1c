import { SqlError, notSupported } from "#base/errors.ts";
import type { Node } from "#sql/parse/ast.ts";
import { formatType, getType, itemTypeOf } from "#sql/types/type.ts";
import { nameParts, type Environment } from "./environment.ts";

/** Text has one order here, by code points. These collations mean it. */
const byCodePoints = new Set(["default", "C", "POSIX", "ucs_basic", "C.utf8", "C.UTF-8"]);

/** As `en_US.utf8` and `de-DE-x-icu`. */
const ofLanguage = /^[a-z]{2,3}_[A-Z]{2}\b|-x-icu$/;

/** For COLLATE in an expression, which asks for nothing but an order. */
export function requireCollation(
  parts: readonly Node[] | undefined,
  position: number | undefined,
): void {
  const name = nameParts(parts).at(-1) ?? "";
  if (byCodePoints.has(name)) return;
  if (ofLanguage.test(name)) throw notSupported(`COLLATE "${name}"`, { position });
  throw new SqlError("undefined_object", `collation "${name}" for encoding "UTF8" does not exist`, {
    position,
  });
}

/** 42804 unless the type's values are texts, or arrays of texts. */
export function requireCollatable(oid: number, position: number | undefined): void {
  if (getType(itemTypeOf(oid) ?? oid).category === "S") return;
  const message = `collations are not supported by type ${formatType(oid)}`;
  throw new SqlError("datatype_mismatch", message, { position });
}

/** For COLLATE in a definition. Migrations have to run, and equal texts are the same under any of them, so this only warns. */
export function acceptCollation(
  environment: Environment,
  parts: readonly Node[] | undefined,
): void {
  const name = nameParts(parts).at(-1);
  if (name === undefined || byCodePoints.has(name)) return;
  environment.warnings ??= new Set();
  environment.warnings.add(
    `collation "${name}" is ignored: texts are ordered by their code points`,
  );
}
