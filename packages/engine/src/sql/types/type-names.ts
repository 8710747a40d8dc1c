import { oids } from "./builtin-types.ts";
import { getType } from "./type.ts";
import type { InputContext } from "./format-settings.ts";
import { formatText, parseText } from "./text-format.ts";
import { nameExtensionParts } from "./extension-references.ts";

/* Names in place of the references of `user-type.ts`. */

function nameOf(oid: string, { catalog }: InputContext): string {
  return catalog.typeName(Number(oid)) ?? "???";
}

/** A message with the names of the types that it speaks of. */
export function nameTypes(message: string, context: InputContext): string {
  if (!message.includes('pg_type."')) return message;
  return message.replace(/pg_type\."(\d+)"/g, (_type, oid: string) => nameOf(oid, context));
}

/** A constant, perhaps with a type that a user has made, or such a type alone. Quoted names match too: an apostrophe in one begins no constant. */
const sqlPart = /'((?:[^']|'')*)'(?:::pg_type\."(\d+)")?|pg_type\."(\d+)"|"[^"]*"/g;

/** A stored expression as users read it: with the names of types, and with values as they are called now. */
export function nameTypesInSql(stored: string, context: InputContext): string {
  const sql = nameExtensionParts(stored, context);
  if (!sql.includes('pg_type."')) return sql;
  return sql.replace(sqlPart, (part, value: string, typeOfValue?: string, type?: string) => {
    if (type !== undefined) return nameOf(type, context);
    if (typeOfValue === undefined) return part;
    const oid = Number(typeOfValue);
    const datum = parseText(oid, -1, value.replaceAll("''", "'"), { ...context, isStored: true });
    const text = formatText(oid, datum, context);
    return `'${text.replaceAll("'", "''")}'::${nameOf(typeOfValue, context)}`;
  });
}

const styledTypes: ReadonlyMap<string, number> = new Map([
  ["interval", oids.interval],
  ["date", oids.date],
  ["timestamp without time zone", oids.timestamp],
  ["timestamp with time zone", oids.timestamptz],
  ["regclass", oids.regclass],
  ["regtype", oids.regtype],
  ["regnamespace", oids.regnamespace],
  ["regproc", oids.regproc],
  ["regprocedure", oids.regprocedure],
  ["regrole", oids.regrole],
]);

/** Quoted names and other constants match too, so that nothing in them is taken for such a constant. */
const styledConstant = new RegExp(
  `"[^"]*"|'([^']*)'(?:::(${[...styledTypes.keys()].join("|")})(\\[\\])?(?![\\w[]))?`,
  "g",
);

/** A stored expression with its dates, times and intervals in the session's styles and time zone, and with names for oids. */
export function styleConstants(sql: string, context: InputContext): string {
  return sql.replace(
    styledConstant,
    (part, value: string, typeName: string = "", brackets: string = "") => {
      const item = styledTypes.get(typeName);
      if (item === undefined) return part;
      const oid = brackets === "" ? item : getType(item).arrayOid;
      if (
        (value.match(/[^{},"]+/g) ?? []).some(
          (one) => getType(item).text.isTimeDependent?.(one) === true,
        )
      )
        return part;
      const text = formatText(oid, parseText(oid, -1, value, context), context);
      return `'${text.replaceAll("'", "''")}'::${typeName}${brackets}`;
    },
  );
}
