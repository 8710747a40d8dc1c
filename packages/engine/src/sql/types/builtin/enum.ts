import { SqlError } from "#base/errors.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import { defineType } from "#sql/types/sql-type.ts";
import type { SqlType } from "#sql/types/sql-type.ts";
import { typeReference } from "#sql/types/user-type.ts";
import { decodeText } from "#sql/types/utf8.ts";
import { textCodec, textHash, textKey } from "./string-forms.ts";

/**
 * An enum of this oid. Its values are held as their ranks (`enum-rank.ts`), which are in the declared order and never
 * change. Only texts need the catalog, for the labels.
 */
export function enumType(oid: number, arrayOid: number): SqlType {
  const parse = (label: string, context: InputContext): string => {
    if (context.isStored === true) return label;
    const rank = context.catalog.enumValues(oid)?.rankOf(label);
    if (rank !== undefined) return rank;
    throw new SqlError(
      "invalid_text_representation",
      `invalid input value for enum ${context.catalog.typeName(oid) ?? "???"}: "${label}"`,
    );
  };
  const format = (rank: string, context: InputContext): string => {
    // The context may outlive a catalog: prepared statements keep how their columns are written.
    const values = context.isStored === true ? undefined : context.catalog.enumValues(oid);
    if (values === undefined) return rank;
    const label = values.labelOf(rank);
    if (label !== undefined) return label;
    throw new SqlError("invalid_binary_representation", `invalid internal value for enum: ${rank}`);
  };
  return defineType<string>({
    oid,
    arrayOid,
    name: typeReference(oid),
    length: 4,
    byValue: true,
    kind: "enum",
    category: "E",
    alignment: "i",
    storage: "p",
    ioPrefix: "enum_",
    text: {
      parse,
      formatter: (context) => (rank) => format(rank, context),
      dependsOn: "labels",
    },
    binary: {
      read: (reader, context) => parse(decodeText(reader.rest()), context),
      write: (rank, context) => Buffer.from(format(rank, context), "utf8"),
      texts: "whole",
    },
    order: {
      compare: (left, right) => (left < right ? -1 : left > right ? 1 : 0),
      // Those of anyenum do.
      operators: "none",
      hasExtremes: false,
    },
    hash: textHash,
    key: textKey,
    value: textCodec,
    column: "text",
  });
}
