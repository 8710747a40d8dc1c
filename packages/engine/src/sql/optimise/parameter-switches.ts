/*
 * Optional filters, such as `$1 IS NULL OR id = $1`, fit no index until it is known which alternative holds. A switch is a
 * condition on parameters alone that decides such a thing. The plan for one setting of the switches is right for all values
 * that give this setting.
 */

import type { Expression } from "#sql/bind/expression.ts";
import { mapChildren, someExpression } from "#sql/bind/expression-walk.ts";
import { mapList } from "#sql/bind/map-list.ts";
import { withParameterValues } from "#sql/bind/parameter-values.ts";
import { mapInputs, mapOwnExpressions } from "#sql/bind/plan-walk.ts";
import type { QueryPlan, SortPlan } from "#sql/bind/query-plan.ts";
import { typeRef } from "#sql/bind/type-ref.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { isShort } from "#sql/types/call-size.ts";
import type { Row } from "#sql/types/datum.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { foldExpression, foldIfQuick } from "./fold-constants.ts";
import { mapSubqueryPlans } from "./map-subquery-plans.ts";

/** Whether a switch is true; null counts as false, as it does where switches stand. Undefined: only the run can tell. */
export type Setting = boolean | undefined;

/** Each run computes all of them. */
const switchesMax = 64;

/** In the order in which `withSettings` takes them. None where they are too many. */
export function findSwitches(plan: QueryPlan): readonly Expression[] {
  const switches: Expression[] = [];
  new SwitchWalk((test) => void switches.push(test)).level(plan);
  return switches.length <= switchesMax ? switches : [];
}

export function settingOf(test: Expression, parameters: Row, context: EvalContext): Setting {
  const fold = parameters.every(isShort) ? foldExpression : foldIfQuick;
  const folded = fold(withParameterValues(test, parameters), context);
  return folded?.kind === "constant" ? folded.value === true : undefined;
}

/** The parameters stay where they do not switch. */
export function withSettings(plan: QueryPlan, settings: readonly Setting[]): QueryPlan {
  let next = 0;
  return new SwitchWalk(() => settings[next++]).level(plan);
}

const boolean = typeRef(oids.bool);

/** Comes to the same switches in the same order, however they are set. */
class SwitchWalk {
  readonly #set: (test: Expression) => Setting;

  constructor(set: (test: Expression) => Setting) {
    this.#set = set;
  }

  level(plan: QueryPlan): QueryPlan {
    // Subqueries first, since a setting may drop them.
    return this.#node(mapSubqueryPlans(plan, (subquery) => this.level(subquery.plan)));
  }

  #node(plan: QueryPlan): QueryPlan {
    const below = mapInputs(plan, (input) => this.#node(input));
    if (below.kind === "sort") return this.#sort(below);
    if (below.kind !== "filter" && below.kind !== "join") return below;
    const { condition } = below;
    return mapOwnExpressions(below, (one) =>
      one === condition ? this.#condition(one, false) : one,
    );
  }

  /** As in `ORDER BY CASE WHEN $1 = 'name' THEN name END`. The projection below a sort computes its keys. */
  #sort(sort: SortPlan): QueryPlan {
    const { input, keys } = sort;
    if (input.kind !== "project") return sort;
    const slots = new Set(
      keys.map(({ expression }) => expression.kind === "column" && expression.slot),
    );
    const expressions = input.expressions.map((one, slot) =>
      slots.has(slot) ? this.#value(one) : one,
    );
    return { ...sort, input: { ...input, expressions } };
  }

  #value(value: Expression): Expression {
    if (value.kind !== "case" || value.operand !== undefined) return value;
    const branches = value.branches.map(({ when, then }) => ({
      when: this.#condition(when, true),
      then: this.#value(then),
    }));
    return { ...value, branches, otherwise: this.#value(value.otherwise) };
  }

  /** Nothing above it tells null from false. `isChoice`: it decides which alternative is taken. */
  #condition(condition: Expression, isChoice: boolean): Expression {
    if (isChoice && isOfParameters(condition)) {
      const value = this.#set(condition);
      return value === undefined ? condition : { kind: "constant", value, result: boolean };
    }
    switch (condition.kind) {
      case "and":
      case "or": {
        const areChoices = isChoice || condition.kind === "or";
        const args = mapList(condition.args, (arg) => this.#condition(arg, areChoices));
        return args === condition.args ? condition : { ...condition, args };
      }
      case "case": {
        if (condition.operand !== undefined) return condition;
        const branches = condition.branches.map(({ when, then }) => ({
          when: this.#condition(when, true),
          then: this.#condition(then, isChoice),
        }));
        return {
          ...condition,
          branches,
          otherwise: this.#condition(condition.otherwise, isChoice),
        };
      }
      case "call":
        return mapChildren(condition, (arg) => this.#operand(arg));
      default:
        return condition;
    }
  }

  /** As in `id = coalesce($1, id)`. */
  #operand(operand: Expression): Expression {
    if (operand.kind !== "coalesce") return operand;
    const [first, ...rest] = operand.args;
    if (first === undefined || !isOfParameters(first) || !rest.some(readsRows)) return operand;
    const isNull = this.#set({ kind: "nullTest", arg: first, negated: false, result: boolean });
    if (isNull === undefined) return operand;
    return { ...operand, args: isNull ? rest : [first] };
  }
}

function isOfParameters(expression: Expression): boolean {
  return !readsRows(expression) && someExpression(expression, ({ kind }) => kind === "parameter");
}

function readsRows(expression: Expression): boolean {
  return someExpression(
    expression,
    ({ kind }) => kind === "column" || kind === "outer" || kind === "subquery",
  );
}
