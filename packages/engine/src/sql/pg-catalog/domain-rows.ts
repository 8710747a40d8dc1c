import { databaseName } from "#catalog/builtin-objects.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { shownDefault, type DomainCheck, type DomainDescriptor } from "#catalog/user-type.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { supportFunctionOid } from "#sql/types/support-functions.ts";
import { findType, formatType, getType } from "#sql/types/type.ts";
import { userArrayOid, userTypeOf, userTypeOid } from "#sql/types/user-type.ts";
import { bindStoredCheck, prettyDomainCheckText } from "#sql/bind/domain-check.ts";
import { checkText, withNames } from "./definition-text.ts";
import { arrayNameOf, typeRow } from "./type-row.ts";
import type { NamedRow, RelationRows, RowSource } from "./virtual-relation.ts";

/** The domain that a column has; undefined for arrays of domains, too. */
export function domainOf(snapshot: CatalogSnapshot, domainOid = 0): DomainDescriptor | undefined {
  const user = userTypeOf(domainOid);
  const type = user?.isArray === false ? snapshot.findTypeById(user.id) : undefined;
  return type?.kind === "domain" ? type : undefined;
}

/** A domain has settled the modifier of the type below it. */
const withoutModifier = { typmodin: 0, typmodout: 0 };

/** In pg_type: a domain, and the type of its arrays. */
export function* domainTypeRows(domain: DomainDescriptor, own: NamedRow): Generator<NamedRow> {
  const { id, name, over, base, notNull } = domain;
  const defaultSql = shownDefault(domain);
  const type = getType(base.oid);
  const oid = userTypeOid("domain", id);
  const arrayOid = userArrayOid("domain", id);
  yield {
    ...typeRow(type),
    ...own,
    oid,
    typname: name,
    typtype: "d",
    typispreferred: false,
    typinput: supportFunctionOid("domain_in"),
    typreceive: supportFunctionOid("domain_recv"),
    typsubscript: 0,
    ...withoutModifier,
    typelem: 0,
    typarray: arrayOid,
    typnotnull: notNull,
    typbasetype: over.oid,
    typtypmod: over.typmod,
    typndims: type.category === "A" ? 1 : 0,
    typdefault: defaultSql ?? null,
    typdefaultbin: defaultSql ?? null,
  };
  yield {
    ...typeRow(findType(type.arrayOid) ?? type),
    ...own,
    oid: arrayOid,
    typname: arrayNameOf(name),
    ...withoutModifier,
    typelem: oid,
    typarray: 0,
  };
}

function* checksOf({
  snapshot,
}: Pick<RowSource, "snapshot">): Generator<readonly [DomainDescriptor, DomainCheck]> {
  for (const type of snapshot.types) {
    if (type.kind !== "domain") continue;
    for (const check of type.checks) yield [type, check];
  }
}

/** In pg_constraint. */
export function* domainCheckRows(source: RowSource): Generator<NamedRow> {
  for (const [{ id, schemaId }, { oid, name, conditionSql, validated }] of checksOf(source)) {
    yield {
      oid,
      conname: name,
      connamespace: schemaId,
      contype: "c",
      convalidated: validated,
      contypid: userTypeOid("domain", id),
      confupdtype: " ",
      confdeltype: " ",
      confmatchtype: " ",
      conislocal: true,
      conbin: conditionSql,
    };
  }
}

/** In information_schema.check_constraints. */
export function* domainCheckClauses(source: RowSource): Generator<NamedRow> {
  for (const [{ schemaName }, { name, conditionSql, validated }] of checksOf(source)) {
    yield {
      constraint_catalog: databaseName,
      constraint_schema: schemaName,
      constraint_name: name,
      check_clause: `(${withNames(conditionSql, source.context)})${validated ? "" : " NOT VALID"}`,
    };
  }
}

/** What pg_get_constraintdef says of a check of a domain; undefined: there is none with this oid. */
export function domainCheckDefinition(
  snapshot: CatalogSnapshot,
  oid: number,
  isPretty: boolean,
  context: EvalContext,
): string | undefined {
  for (const [domain, check] of checksOf({ snapshot })) {
    if (check.oid !== oid) continue;
    const conditionSql = isPretty
      ? prettyDomainCheckText(bindStoredCheck(domain, check.conditionSql, snapshot))
      : check.conditionSql;
    return checkText({ conditionSql }, isPretty, context) + (check.validated ? "" : " NOT VALID");
  }
  return undefined;
}

/** The relations of information_schema that are about domains. */
export function domainRelationRows(
  typeFacts: (snapshot: CatalogSnapshot, typeOid: number, typmod: number) => NamedRow,
): RelationRows {
  const nameOf = ({ schemaName, name }: DomainDescriptor): NamedRow => {
    return { domain_catalog: databaseName, domain_schema: schemaName, domain_name: name };
  };
  return {
    *domains({ snapshot, context }) {
      for (const domain of snapshot.types) {
        if (domain.kind !== "domain") continue;
        const { over } = domain;
        const defaultSql = shownDefault(domain);
        yield {
          ...typeFacts(snapshot, over.oid, over.typmod),
          ...(findType(over.oid)?.category === "A" && { data_type: formatType(over.oid) }),
          ...nameOf(domain),
          domain_default: defaultSql === undefined ? null : withNames(defaultSql, context),
          dtd_identifier: "1",
        };
      }
    },
    *domain_udt_usage({ snapshot }) {
      for (const domain of snapshot.types) {
        if (domain.kind !== "domain") continue;
        yield { ...typeFacts(snapshot, domain.over.oid, -1), ...nameOf(domain) };
      }
    },
    *domain_constraints(source) {
      for (const [domain, { name }] of checksOf(source)) {
        yield {
          ...nameOf(domain),
          constraint_catalog: databaseName,
          constraint_schema: domain.schemaName,
          constraint_name: name,
          is_deferrable: "NO",
          initially_deferred: "NO",
        };
      }
    },
    *column_domain_usage({ snapshot, tables }) {
      const plain = tables.filter(({ materialized }) => materialized === undefined);
      for (const table of [...plain, ...snapshot.views]) {
        for (const column of table.columns) {
          const domain = domainOf(snapshot, column.domain);
          if (domain === undefined) continue;
          yield {
            ...nameOf(domain),
            table_catalog: databaseName,
            table_schema: table.schemaName,
            table_name: table.name,
            column_name: column.name,
          };
        }
      }
    },
  };
}
