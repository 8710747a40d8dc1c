import { citext } from "./builtin/citext.ts";
import { oids } from "./builtin-types.ts";
import { hstore } from "./builtin/hstore.ts";
import { pgTrgm } from "./extension-pg-trgm.ts";
import type { InputContext } from "./format-settings.ts";
import type { SqlFunction } from "./function.ts";
import { quoteIdentifier } from "./object-names.ts";

/*
 * The operators and functions of citext have the names of those of text. PostgreSQL takes the latter, without a word, when the
 * extension's schema is not in the search path, as it never is while a dump is restored. So stored expressions say which are
 * meant, by a schema that nobody can make. Users see the extension's own schema in its place, or none if they need none.
 */
export const citextSchema = "pg_citext";

/** The same for the operators of pg_trgm and its class, which PostgreSQL does not find at all then. */
export const trigramSchema = "pg_trgm";

export const hstoreSchema = "pg_hstore";

const operators = /^(?:[<>]=?|=|<>|!?~~?\*?)$/;
const functions = /^(?:min|max|regexp_\w+|replace|split_part|strpos|translate)$/;

export function operatorReference(name: string, operandOid: number | undefined): string {
  if (operandOid === hstore.oid) return `OPERATOR(${hstoreSchema}.${name})`;
  const isOfTrigrams =
    operandOid === oids.text && pgTrgm.operators?.some((one) => one.name === name);
  if (isOfTrigrams === true) return `OPERATOR(${trigramSchema}.${name})`;
  const isOwn = operandOid === citext.oid && operators.test(name);
  return isOwn ? `OPERATOR(${citextSchema}.${name})` : name;
}

export function functionReference({ name, argTypes }: SqlFunction): string {
  const isOwn = argTypes[0] === citext.oid && functions.test(name);
  return isOwn ? `${citextSchema}.${name}` : quoteIdentifier(name);
}

/**
 * Constants and quoted names come first, so that nothing in them is taken for a reference. A type stands in a cast, or
 * behind a name in the columns that FROM defines for a function.
 */
const references =
  /'[^']*'|"[^"]*"|OPERATOR\(pg_(citext|hstore)\.([^)]+)\)|\bpg_citext\.(?=\w+\()|\b(citext|hstore)\b(?:(?<=::\w+)|(?=[[,)])(?<=(?:\(|, )(?:[a-z_]\w*|(?:"[^"]*")+) \w+))/g;

const trigramReferences =
  /'[^']*'|"[^"]*"|OPERATOR\(pg_trgm\.([^)]+)\)|\bpg_trgm\.(?=gin_trgm_ops\b)/g;

/** A stored expression as users see it. */
export function nameExtensionParts(sql: string, context: InputContext): string {
  return nameTrigramParts(nameTypeParts(sql, context), context);
}

function nameTrigramParts(sql: string, { catalog }: InputContext): string {
  if (!sql.includes(trigramSchema)) return sql;
  const prefix = catalog.functionPrefix("show_trgm");
  return sql.replace(trigramReferences, (part, operator?: string) => {
    if (operator !== undefined) return shownOperator(prefix, operator);
    return part === `${trigramSchema}.` ? prefix : part;
  });
}

function shownOperator(prefix: string, operator: string): string {
  return prefix === "" ? operator : `OPERATOR(${prefix}${operator})`;
}

/** Of the extensions that bring a type of their own name. */
function nameTypeParts(sql: string, { catalog }: InputContext): string {
  if (!/citext|hstore/.test(sql)) return sql;
  const prefixOf = (name: string): string =>
    catalog.typeName((name === "citext" ? citext : hstore).oid)?.slice(0, -name.length) ?? "";
  return sql.replace(references, (part, owner: string, operator?: string, type?: string) => {
    if (operator !== undefined) return shownOperator(prefixOf(owner), operator);
    if (type !== undefined) return prefixOf(type) + type;
    return part === `${citextSchema}.` ? prefixOf("citext") : part;
  });
}
