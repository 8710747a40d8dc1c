import type { Environment } from "./environment.ts";
import type { Expression } from "./expression.ts";
import type { FromItem } from "./from-item.ts";
import type { ProjectPlan } from "./query-plan.ts";
import type { ScopeColumn } from "./scope.ts";
import { boolType, typeOfColumn } from "./type-ref.ts";

/*
 * An outer join fills the side that has no partner with nulls. A relation's row as one value is null then, not a
 * row of nulls: count(t) does not count it. What tells the two apart is a column that is never null in a row that
 * is there: of a table its key, of anything else a constant beside its columns.
 */

/** The item on a side that an outer join may fill with nulls. */
export function padded(environment: Environment, item: FromItem): FromItem {
  const needsMark = item.relations.some(
    (relation) => relation.presence === undefined && environment.readsWholeRow(relation),
  );
  const marked = needsMark ? withMark(item) : undefined;
  return {
    plan: marked?.plan ?? item.plan,
    columns: item.columns,
    relations: item.relations.map((relation) => ({
      ...relation,
      presence: relation.presence ?? marked?.presence,
      isPadded: true,
    })),
  };
}

function withMark({ plan }: FromItem): {
  readonly plan: ProjectPlan;
  readonly presence: ScopeColumn;
} {
  const origin = { tableId: 0, attributeNumber: 0 };
  const name = "present";
  const own = plan.columns.map((column, slot): Expression => ({
    kind: "column",
    slot,
    name: column.name,
    result: typeOfColumn(column),
  }));
  return {
    plan: {
      kind: "project",
      input: plan,
      expressions: [...own, { kind: "constant", value: true, result: boolType }],
      columns: [...plan.columns, { ...boolType, name, ...origin }],
    },
    presence: {
      ...origin,
      name,
      expression: { kind: "column", slot: own.length, name, result: boolType },
      hidden: true,
    },
  };
}

/** A value of a relation's row, or null where an outer join has none; `presence` is seen from where the value is. */
export function valueWherePresent(value: Expression, presence: Expression): Expression {
  const { result, position } = value;
  const isThere: Expression = { kind: "nullTest", arg: presence, negated: true, result: boolType };
  return {
    kind: "case",
    isPresence: true,
    branches: [{ when: isThere, then: value }],
    otherwise: { kind: "constant", value: null, result },
    result,
    position,
  };
}
