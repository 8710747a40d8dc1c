import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { storedRelationName } from "#sql/bind/lookup-relation.ts";
import { attributesOf } from "#sql/bind/row-attributes.ts";
import { formatArray, formatRecord, parseArray } from "#sql/types/array-text.ts";
import { SqlRecord } from "#sql/types/datum.ts";
import { splitRecordText } from "#sql/types/record-text.ts";
import { findTypeSpec, itemTypeOf } from "#sql/types/type.ts";
import { typeReference } from "#sql/types/user-type.ts";
import { namesObjects, renumberedName } from "./renumbered-values.ts";
import { renumberedType, type Renumbering } from "./renumbering.ts";

export interface TextRenumbering {
  /** It knows the attributes of composite constants. */
  readonly template: CatalogSnapshot;
  readonly renumber: Renumbering;
}

/** Constants and quoted names match as a whole, so that nothing in them is taken for a reference. */
const tokens =
  /'([^']*(?:''[^']*)*)'(?:::(?:(reg\w+(?:\[\])?)|pg_type\."(\d+)"))?|\bpg_(type|class)\."(\d+)"|"[^"]*"/g;

/** The text of a stored expression or query, which has relations and types by their oids, also within constants. */
export function renumberedSql(sql: string, how: TextRenumbering): string {
  const { renumber } = how;
  const typeName = (oid: string) => typeReference(renumberedType(Number(oid), renumber));
  return sql.replace(
    tokens,
    (token, text: string, builtin?: string, own?: string, catalog?: string, oid: string = "") => {
      if (catalog === "type") return typeName(oid);
      if (catalog === "class") return storedRelationName(renumber(Number(oid)));
      if (builtin === undefined && own === undefined) return token;
      const typeOid = Number(own ?? findTypeSpec(builtin ?? "")?.type.oid ?? 0);
      const constant = renumberedText(typeOid, text.replaceAll("''", "'"), how);
      return `'${constant.replaceAll("'", "''")}'::${builtin ?? typeName(own ?? "")}`;
    },
  );
}

/** It goes by the text, since to read the value would check it against domains, which may have become stricter. */
function renumberedText(typeOid: number, text: string, how: TextRenumbering): string {
  if (namesObjects(typeOid)) {
    // Built-in types are stored by their names.
    return /^\d+$/.test(text) ? String(renumberedName(typeOid, Number(text), how.renumber)) : text;
  }
  if (!holdsNames(typeOid, how.template)) return text;
  const itemOid = itemTypeOf(typeOid);
  if (itemOid !== undefined) {
    const array = parseArray(text, itemOid, (item) => renumberedText(itemOid, item, how));
    return formatArray(array, String);
  }
  const fieldOids = (attributesOf(how.template, typeOid) ?? []).map((one) => one.typeOid);
  const field = (part: string | null, at: number) =>
    part === null ? null : renumberedText(fieldOids[at] ?? 0, part, how);
  const fields = splitRecordText(text, fieldOids.length, field, true);
  return formatRecord(new SqlRecord(fields, fieldOids), (_, part) => String(part));
}

function holdsNames(typeOid: number, template: CatalogSnapshot): boolean {
  const oid = itemTypeOf(typeOid) ?? typeOid;
  const attributes = attributesOf(template, oid) ?? [];
  return namesObjects(oid) || attributes.some((one) => holdsNames(one.typeOid, template));
}
