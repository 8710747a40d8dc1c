import { lowerAscii } from "#base/ascii-case.ts";
import { SqlError } from "#base/errors.ts";
import { arrayOf } from "./array-text.ts";
import { oids } from "./builtin-types.ts";
import { bool, scalar, text, textArray } from "./define.ts";
import type { ScalarFunction } from "./function.ts";

const part =
  /[ \t\n\r\f]*(?:"([^"]*(?:""[^"]*)*)"(?!")|([A-Za-z_\x80-\uffff][\w$\x80-\uffff]*))[ \t\n\r\f]*/y;

/** The names between the dots, folded unless they are quoted. Unless `isStrict`, anything may follow the last one. */
function identifiersOf(source: string, isStrict: boolean): readonly string[] {
  const invalid = (): SqlError =>
    new SqlError("invalid_parameter_value", `string is not a valid identifier: "${source}"`);
  const names: string[] = [];
  for (let at = 0; ; at++) {
    part.lastIndex = at;
    const [whole, quoted, plain = ""] = part.exec(source) ?? [];
    if (whole === undefined || quoted === "") throw invalid();
    names.push(quoted?.replaceAll('""', '"') ?? lowerAscii(plain));
    at += whole.length;
    if (source[at] === ".") continue;
    if (isStrict && at < source.length) throw invalid();
    return names;
  }
}

export const identifierFunctions: readonly ScalarFunction[] = [
  {
    ...scalar(
      "parse_ident",
      [text, bool],
      textArray,
      (source, isStrict) => arrayOf(oids.text, identifiersOf(source, isStrict)),
      { defaults: [true] },
    ),
    sinceClusterVersion: 10,
  },
];
