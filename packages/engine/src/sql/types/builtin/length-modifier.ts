import { SqlError } from "#base/errors.ts";
import { sliceCharacters } from "#sql/types/characters.ts";
import type { TypeModifier } from "#sql/types/sql-type.ts";
import {
  invalidTypeModifier,
  lengthOfTypmod,
  varlenaHeaderBytes,
} from "#sql/types/typmod-packing.ts";

const lengthMax = 10_485_760;

/** `shortName` is what errors about the modifier call the type, `longName` what all others do. */
export function lengthModifier(
  shortName: string,
  longName: string,
  finish: (text: string, length: number) => string,
): TypeModifier<string> {
  return {
    pack: ([length = 0, ...others]) => {
      if (others.length > 0) throw invalidTypeModifier();
      if (length < 1) {
        throw new SqlError(
          "invalid_parameter_value",
          `length for type ${shortName} must be at least 1`,
        );
      }
      if (length > lengthMax) {
        throw new SqlError(
          "invalid_parameter_value",
          `length for type ${shortName} cannot exceed ${lengthMax}`,
        );
      }
      return length + varlenaHeaderBytes;
    },
    format: (typmod) => {
      const length = lengthOfTypmod(typmod);
      return length === undefined ? longName : `${longName}(${length})`;
    },
    fit: (typmod, isExplicit) => {
      const length = lengthOfTypmod(typmod);
      if (length === undefined) return undefined;
      return (datum) => finish(fitText(datum, length, isExplicit, longName), length);
    },
  };
}

function fitText(text: string, length: number, isExplicit: boolean, typeName: string): string {
  // No text has more characters than UTF-16 units.
  if (text.length <= length) return text;
  const fitting = sliceCharacters(text, 0, length);
  if (!isExplicit && /[^ ]/.test(text.slice(fitting.length))) {
    throw new SqlError(
      "string_data_right_truncation",
      `value too long for type ${typeName}(${length})`,
    );
  }
  return fitting;
}
