import { isSqlError, SqlError, notSupported } from "#base/errors.ts";
import type { Steps } from "#base/steps.ts";
import { noDefaultSql, type DomainCheck, type DomainDescriptor } from "#catalog/user-type.ts";
import type {
  AlterDomainStmt,
  Constraint,
  CreateDomainStmt,
  Node,
  RenameStmt,
} from "#sql/parse/ast.ts";
import { freeName } from "./constraint-name.ts";
import { bindDomainCheck, bindStoredCheck, domainCheckText } from "./domain-check.ts";
import { acceptCollation } from "./collation.ts";
import { nameParts, type Environment } from "./environment.ts";
import { lookupNamedType, refuseTakenType } from "./named-type.ts";
import { creationSchema } from "./new-relation.ts";
import type { AlterDomainStatement, CreateDomainStatement } from "./domain-statements.ts";
import { bindDefault } from "./table-definition.ts";
import { bindTypeName } from "./type-name.ts";
import { declaredType, typeRef } from "./type-ref.ts";
import { domainDefault } from "./stored-expression.ts";

/** CREATE DOMAIN … AS type [DEFAULT …] [NOT NULL] [CHECK (…)] …. */
export function bindCreateDomain(
  environment: Environment,
  node: CreateDomainStmt,
): CreateDomainStatement {
  return environment.longResult("new domain", () => bindDomain(environment, node));
}

/** A step is one check. */
function* bindDomain(
  environment: Environment,
  { domainname, typeName, constraints = [], collClause }: CreateDomainStmt,
): Steps<CreateDomainStatement> {
  const parts = nameParts(domainname);
  const name = parts.at(-1) ?? "";
  const schemaName = creationSchema(environment, parts.at(-2), undefined);
  refuseTakenType(environment, schemaName, name);
  if (typeName === undefined) throw notSupported("a domain without a type");
  acceptCollation(environment, collClause?.collname);
  const type = bindTypeName(environment, typeName);
  if (type.type.kind === "pseudo") {
    const shown = nameParts(typeName.names).at(-1) ?? "";
    throw new SqlError("datatype_mismatch", `"${shown}" is not a valid base type for a domain`);
  }
  let domain: CreateDomainStatement["domain"] = {
    kind: "domain",
    schemaName,
    name,
    over: {
      oid: type.domain ?? type.type.oid,
      typmod: type.domain === undefined ? type.typmod : -1,
    },
    base: { oid: type.type.oid, typmod: type.typmod },
    notNull: false,
    checks: [],
  };
  let defaultNode: Node | undefined;
  let nullability: boolean | undefined;
  for (const node of constraints) {
    if (!("Constraint" in node)) continue;
    const constraint = node.Constraint;
    switch (constraint.contype) {
      case "CONSTR_DEFAULT":
        if (defaultNode !== undefined) {
          throw new SqlError("syntax_error", "multiple default expressions");
        }
        defaultNode = constraint.raw_expr;
        break;
      case "CONSTR_NOTNULL":
      case "CONSTR_NULL": {
        const notNull = constraint.contype === "CONSTR_NOTNULL";
        if (nullability !== undefined && nullability !== notNull) {
          throw new SqlError("syntax_error", "conflicting NULL/NOT NULL constraints");
        }
        nullability = notNull;
        break;
      }
      case "CONSTR_CHECK":
        domain = {
          ...domain,
          checks: [...domain.checks, bindCheck(environment, domain, constraint)],
        };
        yield;
        break;
      default:
        throw notPossible(constraint);
    }
  }
  const bound = defaultNode && bindDefault(environment, { name, type }, defaultNode);
  // As in PostgreSQL, it begins with the default of the domain that it is over, and keeps that.
  const own = defaultNode ? bound?.sql : domainDefault(environment, type.domain);
  const defaultSql = own ?? withoutDefault(domain);
  return {
    kind: "createDomain",
    domain: { ...domain, notNull: nullability === true, defaultSql },
  };
}

function withoutDefault({
  over,
  base,
}: Pick<DomainDescriptor, "over" | "base">): string | undefined {
  return over.oid === base.oid ? undefined : noDefaultSql;
}

const impossible: Readonly<Record<string, string>> = {
  CONSTR_PRIMARY: "primary key constraints not possible for domains",
  CONSTR_UNIQUE: "unique constraints not possible for domains",
  CONSTR_EXCLUSION: "exclusion constraints not possible for domains",
  CONSTR_FOREIGN: "foreign key constraints not possible for domains",
};

function notPossible(constraint: Constraint): SqlError {
  const contype: string = constraint.contype ?? "";
  const message = impossible[contype];
  if (message !== undefined) return new SqlError("syntax_error", message);
  return contype.startsWith("CONSTR_ATTR")
    ? new SqlError(
        "feature_not_supported",
        "specifying constraint deferrability not supported for domains",
      )
    : notSupported("this constraint of a domain");
}

function bindCheck(
  environment: Environment,
  domain: Pick<DomainDescriptor, "name" | "base" | "checks">,
  constraint: Constraint,
): DomainCheck {
  const { conname, raw_expr: node, is_no_inherit, skip_validation } = constraint;
  if (node === undefined) throw notSupported("CHECK without a condition");
  if (is_no_inherit === true) {
    throw new SqlError(
      "invalid_object_definition",
      "check constraints for domains cannot be marked NO INHERIT",
    );
  }
  const taken = new Set(domain.checks.map(({ name }) => name));
  if (conname !== undefined && taken.has(conname)) throw alreadyThere(conname, domain.name);
  const type = typeRef(domain.base.oid, domain.base.typmod);
  const conditionSql = domainCheckText(bindDomainCheck(environment, type, node));
  const name = conname ?? freeName([domain.name, "", "check"], (one) => taken.has(one));
  const check = { oid: 0, name, conditionSql, validated: skip_validation !== true };
  // What cannot be read back must not be stored.
  try {
    bindStoredCheck(domain, conditionSql, environment.catalog.snapshot);
  } catch (error) {
    if (!isSqlError(error) || error.condition !== "undefined_function") throw error;
    throw notSupported("a function that reads the catalog or a setting in the check of a domain");
  }
  return check;
}

function alreadyThere(name: string, domain: string): SqlError {
  const message = `constraint "${name}" for domain "${domain}" already exists`;
  return new SqlError("duplicate_object", message);
}

export function lookupDomain(environment: Environment, parts: readonly string[]): DomainDescriptor {
  const found = lookupNamedType(environment, parts);
  if (found.kind === "user" && found.type.kind === "domain") return found.type;
  throw new SqlError("wrong_object_type", `${found.shown} is not a domain`);
}

/** ALTER DOMAIN, but for what all types have: names, schemas and owners. */
export function bindAlterDomain(
  environment: Environment,
  { subtype, typeName, name = "", def, missing_ok }: AlterDomainStmt,
): AlterDomainStatement {
  const domain = lookupDomain(environment, nameParts(typeName));
  const base = { kind: "alterDomain", domain, notices: [] } as const;
  const { checks } = domain;
  switch (subtype) {
    case "T": {
      const { over, base: below } = domain;
      const type = declaredType({
        type: below,
        ...(over.oid !== below.oid && { domain: over.oid }),
      });
      const bound = def && bindDefault(environment, { name: domain.name, type }, def);
      return { ...base, change: { defaultSql: bound?.sql ?? withoutDefault(domain) } };
    }
    case "N":
      return { ...base, change: { notNull: false } };
    case "O":
      return {
        ...base,
        change: { notNull: true },
        validates: domain.notNull ? undefined : "notNull",
      };
    case "C": {
      const constraint = def !== undefined && "Constraint" in def ? def.Constraint : {};
      if (constraint.contype !== "CONSTR_CHECK") throw notPossible(constraint);
      const check = bindCheck(environment, domain, constraint);
      const validates = check.validated ? { check: check.name } : undefined;
      return { ...base, change: { checks: [...checks, check] }, validates };
    }
    default: {
      const missing = `constraint "${name}" of domain "${domain.name}" does not exist`;
      const check = checks.find((one) => one.name === name);
      if (check === undefined) {
        if (missing_ok !== true) throw new SqlError("undefined_object", missing);
        return { ...base, change: {}, notices: [`${missing}, skipping`] };
      }
      if (subtype === "X") {
        return { ...base, change: { checks: checks.filter((one) => one !== check) } };
      }
      const validated = { ...check, validated: true };
      return {
        ...base,
        change: { checks: checks.map((one) => (one === check ? validated : one)) },
        validates: check.validated ? undefined : { check: name },
      };
    }
  }
}

/** ALTER DOMAIN … RENAME CONSTRAINT … TO …. */
export function bindRenameDomainCheck(
  environment: Environment,
  { object, subname = "", newname = "" }: RenameStmt,
): AlterDomainStatement {
  const names = object !== undefined && "List" in object ? nameParts(object.List.items) : [];
  const domain = lookupDomain(environment, names);
  const { checks } = domain;
  if (!checks.some(({ name }) => name === subname)) {
    throw new SqlError(
      "undefined_object",
      `constraint "${subname}" for domain ${domain.name} does not exist`,
    );
  }
  if (checks.some(({ name }) => name === newname)) throw alreadyThere(newname, domain.name);
  const renamed = checks.map((one) => (one.name === subname ? { ...one, name: newname } : one));
  return { kind: "alterDomain", domain, change: { checks: renamed }, notices: [] };
}
