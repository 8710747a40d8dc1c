import type { CheckDescriptor, ColumnDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type {
  AttributeDescriptor,
  CompositeDescriptor,
  DomainCheck,
  DomainDescriptor,
  TypeDescriptor,
} from "#catalog/user-type.ts";
import { typesIn, userTypeOf } from "#sql/types/user-type.ts";

/** Something that cannot be without a type that a user has made. */
export type TypeUse = TableTypeUse | OwnedTypeUse;

type TableTypeUse = {
  readonly table: TableDescriptor;
  /** The oid by which it has the type: its own, or that of its arrays. */
  readonly typeOid: number;
} & (
  | { readonly kind: "column" | "default"; readonly column: ColumnDescriptor }
  | { readonly kind: "check"; readonly check: CheckDescriptor }
);

/** A part of another type. */
export type OwnedTypeUse = { readonly typeOid: number } & (
  | {
      readonly kind: "attribute";
      readonly owner: CompositeDescriptor;
      readonly attribute: AttributeDescriptor;
    }
  | {
      readonly kind: "domainCheck";
      readonly owner: DomainDescriptor;
      readonly check: DomainCheck;
    }
);

type UsesOfTypes = ReadonlyMap<number, readonly TypeUse[]>;

/** Whoever drops many objects asks for each of them. */
const knownUses = new WeakMap<CatalogSnapshot, UsesOfTypes>();
/** Snapshots share most of their descriptors. */
const usesByTable = new WeakMap<TableDescriptor, readonly TypeUse[]>();

/** What uses each type, by the id of its descriptor, in the order in which PostgreSQL lists them. */
export function usesOfTypes(snapshot: CatalogSnapshot): UsesOfTypes {
  const known = knownUses.get(snapshot);
  if (known !== undefined) return known;
  const found = findUses(snapshot);
  knownUses.set(snapshot, found);
  return found;
}

function findUses(snapshot: CatalogSnapshot): UsesOfTypes {
  const uses = new Map<number, TypeUse[]>();
  for (const use of [
    ...snapshot.types.flatMap(usesInType),
    ...snapshot.tables.flatMap(knownUsesIn),
  ]) {
    const id = userTypeOf(use.typeOid)?.id ?? 0;
    const known = uses.get(id);
    if (known === undefined) uses.set(id, [use]);
    else known.push(use);
  }
  // Arrays have a type of their own, which goes first.
  const rank = ({ typeOid }: TypeUse): number => (userTypeOf(typeOid)?.isArray === true ? 0 : 1);
  for (const list of uses.values()) list.sort((one, other) => rank(one) - rank(other));
  return uses;
}

function usesInType(owner: TypeDescriptor): readonly TypeUse[] {
  if (owner.kind === "enum") return [];
  if (owner.kind === "domain") {
    return owner.checks.flatMap((check) =>
      distinctTypes(check.conditionSql).map((typeOid): TypeUse => ({
        kind: "domainCheck",
        owner,
        check,
        typeOid,
      })),
    );
  }
  return owner.attributes.flatMap((attribute): TypeUse[] => {
    const typeOid = attribute.domain ?? attribute.type.oid;
    return userTypeOf(typeOid) === undefined
      ? []
      : [{ kind: "attribute", owner, attribute, typeOid }];
  });
}

function knownUsesIn(table: TableDescriptor): readonly TypeUse[] {
  let uses = usesByTable.get(table);
  if (uses === undefined) usesByTable.set(table, (uses = usesIn(table)));
  return uses;
}

function usesIn(table: TableDescriptor): readonly TypeUse[] {
  // A materialized view needs what its query reads, and goes as a whole.
  if (table.materialized !== undefined) return [];
  const columns = table.columns.toReversed();
  return [
    ...columns.flatMap((column): TypeUse[] => {
      const typeOid = column.domain ?? column.type.oid;
      const used = userTypeOf(typeOid) === undefined ? [] : [typeOid];
      return [...new Set([...used, ...distinctTypes(column.generated?.sql)])].map((one) => {
        return { kind: "column", table, column, typeOid: one };
      });
    }),
    ...columns.flatMap((column) =>
      distinctTypes(column.defaultSql).map((typeOid): TypeUse => ({
        kind: "default",
        table,
        column,
        typeOid,
      })),
    ),
    ...table.checks.flatMap((check) =>
      distinctTypes(check.conditionSql).map((typeOid): TypeUse => ({
        kind: "check",
        table,
        check,
        typeOid,
      })),
    ),
  ];
}

function distinctTypes(sql: string | undefined): readonly number[] {
  return sql === undefined ? [] : [...new Set(typesIn(sql))];
}
