import { SqlError, notSupported } from "#base/errors.ts";
import type { CommonTableExpr, SelectStmt, WithClause } from "#sql/parse/ast.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { formatType } from "#sql/types/type.ts";
import { coerceColumns } from "./coerce-columns.ts";
import { commonType } from "./common-type.ts";
import { CteFrame, type Cte } from "./cte-frame.ts";
import { ctesOf } from "./cte-uses.ts";
import { nameParts } from "./environment.ts";
import type { Environment, QueryRequest } from "./environment.ts";
import type { OutputColumn, QueryPlan, WithPlan } from "./query-plan.ts";
import { inOrderOfUse, isExempt, recursiveForm, type RecursiveForm } from "./recursion-rules.ts";
import { bindSearchAndCycle, handingOn, withAdded } from "./search-cycle.ts";
import { settleNotes, targetPosition } from "./set-operation.ts";
import { textType } from "./type-ref.ts";

type BoundCte = WithPlan["ctes"][number];

/** Binds the queries of WITH in order, each seeing those before it, then the body. */
export function bindWith(
  environment: Environment,
  clause: WithClause,
  request: QueryRequest,
  bindBody: (request: QueryRequest) => QueryPlan,
): QueryPlan {
  const { ctes, inner } = bindCtes(environment, clause, request);
  const body = bindBody(inner);
  return { kind: "with", ctes, body, columns: body.columns };
}

/** `inner` is for the queries that see them. */
function bindCtes(
  environment: Environment,
  clause: WithClause,
  request: QueryRequest,
): { readonly ctes: readonly BoundCte[]; readonly inner: QueryRequest } {
  const frame = new CteFrame(request.ctes ?? request.parent?.ctes);
  const inner: QueryRequest = { ...request, ctes: frame };
  const ctes: BoundCte[] = [];
  const written = ctesOf(clause);
  refuseRepeatedNames(environment, written);
  for (const cte of clause.recursive === true ? inOrderOfUse(environment, written) : written) {
    const place = { frame, request: inner, recursive: clause.recursive === true };
    const { bound, seen } = environment.bindOnce(cte, inner, () =>
      bindCte(environment, cte, place),
    );
    frame.set(seen);
    ctes.push(...bound);
  }
  return { ctes, inner };
}

function refuseRepeatedNames(environment: Environment, ctes: readonly CommonTableExpr[]): void {
  const names = new Set<string>();
  for (const { ctename: name = "", location } of ctes) {
    if (names.has(name)) {
      throw new SqlError("duplicate_alias", `WITH query name "${name}" specified more than once`, {
        position: environment.position(location),
      });
    }
    names.add(name);
  }
}

interface CtePlace {
  readonly frame: CteFrame;
  readonly request: QueryRequest;
  readonly recursive: boolean;
}

function bindCte(
  environment: Environment,
  cte: CommonTableExpr,
  place: CtePlace,
): { readonly bound: readonly BoundCte[]; readonly seen: Cte } {
  const name = cte.ctename ?? "";
  const query = cte.ctequery;
  const position = environment.position(cte.location);
  if (query === undefined) throw notSupported("WITH query");
  const newId = (): number => environment.newCteId();
  const id = environment.kept?.cteId(cte, newId) ?? newId();
  const request: QueryRequest = {
    parent: place.request.parent,
    ctes: place.frame,
  };
  let plan: QueryPlan;
  let isReadable = true;
  const form = place.recursive ? recursiveForm(environment, cte) : undefined;
  const own = form?.select.withClause;
  // The release before must be able to read every view, until an upgrade is finalised.
  if (own !== undefined && environment.notes !== undefined) {
    throw notSupported("WITH inside a recursive query in a view", { position });
  }
  // They cannot read the recursion, so they go before it and are computed once for all rounds.
  const before = own && bindCtes(environment, own, request);
  if (form !== undefined) {
    plan = bindRecursive(environment, cte, form, {
      ...place,
      id,
      request: before?.inner ?? request,
    });
  } else if ((cte.search_clause ?? cte.cycle_clause) !== undefined) {
    throw new SqlError("syntax_error", "WITH query is not recursive", { position });
  } else if ("SelectStmt" in query) {
    plan = renamed(environment, environment.bindQuery(query.SelectStmt, request), cte);
  } else {
    if (place.request.isTop !== true) {
      throw new SqlError(
        "feature_not_supported",
        "WITH clause containing a data-modifying statement must be at the top level",
        { position },
      );
    }
    const modification = environment.bindModification(query, request);
    isReadable = modification.returnsRows;
    plan = renamed(environment, modification.plan, cte);
  }
  const seen = { id, name, columns: plan.columns, isReadable, isRound: false };
  const materialized =
    cte.ctematerialized === "CTEMaterializeAlways"
      ? true
      : cte.ctematerialized === "CTEMaterializeNever"
        ? false
        : undefined;
  return { bound: [...(before?.ctes ?? []), { id, name, plan, materialized }], seen };
}

/** Gives the columns the names that WITH name (a, b) lists. */
function renamed(environment: Environment, plan: QueryPlan, cte: CommonTableExpr): QueryPlan {
  const columns = renamedColumns(environment, plan.columns, cte);
  return columns === plan.columns ? plan : { ...plan, columns };
}

function renamedColumns(
  environment: Environment,
  columns: readonly OutputColumn[],
  cte: CommonTableExpr,
): readonly OutputColumn[] {
  const names = nameParts(cte.aliascolnames);
  if (names.length === 0) return columns;
  if (names.length > columns.length) {
    throw new SqlError(
      "invalid_column_reference",
      `WITH query "${cte.ctename ?? ""}" has ${columns.length} columns available but ${names.length} columns specified`,
      { position: environment.position(cte.location) },
    );
  }
  return columns.map((column, index) => ({ ...column, name: names[index] ?? column.name }));
}

/** Start UNION [ALL] step, where the step reads the rows of the round before under the query's own name. */
function bindRecursive(
  environment: Environment,
  cte: CommonTableExpr,
  form: RecursiveForm,
  place: CtePlace & { readonly id: number; readonly request: QueryRequest },
): QueryPlan {
  const name = cte.ctename ?? "";
  const { select, start: larg, step: rarg } = form;
  const bound = environment.bindQuery(larg, place.request);
  const settled = coerceColumns(
    environment,
    bound,
    bound.columns.map((column) => (column.type.oid === oids.unknown ? textType : column)),
  );
  const own = renamedColumns(
    environment,
    settled.columns.map((column) => ({ ...column, tableId: 0, attributeNumber: 0 })),
    cte,
  );
  const added = bindSearchAndCycle(environment, cte, form, own);
  const start = withAdded(settled, own, added);
  const columns = [...own, ...start.columns.slice(own.length)];
  const ownCount = own.length;
  place.frame.set({ id: place.id, name, columns, isReadable: true, isRound: true, ownCount });
  const step = environment.bindQuery(handingOn(rarg, { name, ownCount }, added), {
    ...place.request,
    keepUnknown: true,
  });
  if (step.columns.length !== columns.length) {
    throw new SqlError("syntax_error", "each UNION query must have the same number of columns", {
      position: targetPosition(environment, rarg),
    });
  }
  const coerced = coerceStep(environment, { name, start: larg, step: rarg }, step, own);
  for (const side of [larg, rarg]) settleNotes(environment, side, own);
  return {
    kind: "recursive",
    cteId: place.id,
    start,
    step: withAdded(coerced, own, added),
    distinct: select.all !== true,
    // Nothing cuts the step's values to the start's length, so whoever stores them has to check it.
    columns: columns.map((column, at) =>
      column.typmod === step.columns[at]?.typmod ? column : { ...column, typmod: -1 },
    ),
  };
}

/** The step must give the start's types. To cut its values down to these might keep it from ever getting on. */
function coerceStep(
  environment: Environment,
  query: { readonly name: string; readonly start: SelectStmt; readonly step: SelectStmt },
  step: QueryPlan,
  columns: readonly OutputColumn[],
): QueryPlan {
  for (const [at, wanted] of isExempt(environment) ? [] : columns.entries()) {
    const given = step.columns[at] ?? wanted;
    const oid = commonType([wanted.type.oid, given.type.oid], "UNION", () =>
      targetPosition(environment, query.step, at),
    );
    if (oid === wanted.type.oid) continue;
    throw new SqlError(
      "datatype_mismatch",
      `recursive query "${query.name}" column ${at + 1} has type ${formatType(wanted.type.oid, wanted.typmod)} in non-recursive term but type ${formatType(oid)} overall`,
      {
        hint: "Cast the output of the non-recursive term to the correct type.",
        position: targetPosition(environment, query.start, at),
      },
    );
  }
  return coerceColumns(environment, step, columns);
}
