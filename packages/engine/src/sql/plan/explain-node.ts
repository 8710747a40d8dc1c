import type { Steps } from "#base/steps.ts";
import { indexesOf } from "#catalog/descriptor.ts";
import type { IndexDescriptor } from "#catalog/descriptor.ts";
import { deparse, deparseAggregate, deparseSortKey } from "#sql/bind/deparse.ts";
import type { DeparseStyle } from "#sql/bind/deparse.ts";
import type { Expression, Subquery } from "#sql/bind/expression.ts";
import { partsOf } from "#sql/bind/expression-parts.ts";
import { sameExpression, someExpression } from "#sql/bind/expression-walk.ts";
import { indexOperandText } from "#sql/bind/index-text.ts";
import { answersAlone } from "#sql/bind/pinned-columns.ts";
import { inputsOf, mapOwnExpressions } from "#sql/bind/plan-walk.ts";
import type { JoinPlan, QueryPlan, ScanPlan, TermSearch } from "#sql/bind/query-plan.ts";
import type { ExplainOptions } from "#sql/bind/statement.ts";
import { windowOrder } from "#sql/bind/window-reach.ts";
import { quoteIdentifier } from "#sql/types/object-names.ts";
import { scanDetails } from "./explain-scan.ts";

/**
 * One line of EXPLAIN with what hangs below it. Projections and filters are shown at the node
 * they are over, as PostgreSQL shows them.
 */
export interface ExplainNode {
  /** `Index Scan`, `Hash Join` … */
  readonly type: string;
  /** The first line: the type with what it is over. */
  readonly title: string;
  /** The nodes of the plan that this line stands for, the topmost first. */
  readonly plans: readonly QueryPlan[];
  /** `Filter: (…)` and its like; a list for several values under one name. */
  readonly details: readonly ExplainDetail[];
  readonly children: readonly ExplainChild[];
  /** Names for JSON: relation, alias, index, join type, strategy. */
  readonly facts: Readonly<Record<string, string | boolean>>;
}

export interface ExplainDetail {
  readonly name: string;
  readonly value: string | readonly string[];
}

export interface ExplainChild {
  /** `SubPlan 1`, `CTE x`: shown on a line of its own above the child. */
  readonly label: string | undefined;
  readonly node: ExplainNode;
}

/** The second way of a join is shown only where it `hasRun`. */
export function* describePlan(
  plan: QueryPlan,
  options: ExplainOptions,
  hasRun: (node: QueryPlan) => boolean,
): Steps<ExplainNode> {
  const describer = new PlanDescriber(options, countRelations(plan) > 1, hasRun);
  yield* describer.writeParts(plan);
  return describer.node(plan);
}

class PlanDescriber {
  readonly #options: ExplainOptions;
  /** With one relation in the whole plan its columns need no qualifier. */
  readonly #hasSeveralRelations: boolean;
  /** The texts of the parts of large expressions. */
  readonly #written = new Map<Expression, string>();
  readonly #hasRun: (node: QueryPlan) => boolean;
  #subplanCount = 0;

  constructor(
    options: ExplainOptions,
    hasSeveralRelations: boolean,
    hasRun: (node: QueryPlan) => boolean,
  ) {
    this.#hasRun = hasRun;
    this.#options = options;
    this.#hasSeveralRelations = hasSeveralRelations;
  }

  /** Does most of the work of `node` beforehand for large expressions, one part in each step. */
  *writeParts(plan: QueryPlan): Steps<void> {
    const ahead = [plan];
    const noteSubquery = (one: Expression): boolean => {
      if (one.kind === "subquery") ahead.push(one.plan);
      return false;
    };
    for (let next = ahead.pop(); next !== undefined; next = ahead.pop()) {
      const expressions: Expression[] = [];
      mapOwnExpressions(next, (expression) => (expressions.push(expression), expression));
      for (const input of inputsOf(next)) ahead.push(input);
      for (const expression of expressions) {
        someExpression(expression, noteSubquery);
        yield;
        for (const part of partsOf(expression)) {
          this.#written.set(part, this.#show(part));
          yield;
        }
      }
    }
  }

  node(plan: QueryPlan): ExplainNode {
    switch (plan.kind) {
      case "project":
        return plan.input.kind === "values" && plan.input.rows.length === 1
          ? this.#make(plan, "Result", "Result", [])
          : this.#over(plan, plan.input);
      case "filter":
        if (plan.isOneTime !== true) return this.#over(plan, plan.input);
        return this.#make(plan, "Result", "Result", [plan.input], {
          details: [{ name: "One-Time Filter", value: this.#show(plan.condition) }],
        });
      case "scan":
        return this.#scan(plan);
      case "virtualScan":
        return this.#make(
          plan,
          "Virtual Scan",
          `Virtual Scan on ${relation(plan.table.name, plan.alias)}`,
          [],
          { facts: { "Relation Name": plan.table.name, Alias: plan.alias } },
        );
      case "values":
        if (plan.rows.length === 0) {
          return this.#make(plan, "Result", "Result", [], {
            details: [{ name: "One-Time Filter", value: "false" }],
          });
        }
        return plan.rows.length === 1
          ? this.#make(plan, "Result", "Result", [])
          : this.#make(plan, "Values Scan", 'Values Scan on "*VALUES*"', []);
      case "longValues":
        return this.#make(plan, "Values Scan", 'Values Scan on "*VALUES*"', []);
      case "functionScan": {
        const names = plan.calls.map((call) => call.fn?.name ?? "scalar");
        const alias = plan.alias === "" ? "" : ` ${quoteIdentifier(plan.alias)}`;
        return this.#make(
          plan,
          "Function Scan",
          `Function Scan on ${names.join(", ")}${alias === ` ${names[0] ?? ""}` ? "" : alias}`,
          [],
        );
      }
      case "projectSet":
        return this.#make(plan, "ProjectSet", "ProjectSet", [plan.input]);
      case "join":
        return this.#join(plan);
      case "aggregate": {
        const grouped = plan.presortedGroup === undefined ? "HashAggregate" : "GroupAggregate";
        const type =
          plan.groups.length > 0 || plan.groupingSets !== undefined ? grouped : "Aggregate";
        const keys = plan.groups.map((group) => this.#show(group));
        return this.#make(plan, type, type, [plan.input], {
          details: keys.length === 0 ? [] : [{ name: "Group Key", value: keys }],
          output: [
            ...keys,
            ...plan.aggregates.map((call) => deparseAggregate(call.fn.name, call, this.#style)),
          ],
        });
      }
      case "window": {
        const keys = windowOrder(plan).map((key) => deparseSortKey(key, this.#style));
        const { presortedCount = 0 } = plan;
        const details = [
          { name: "Sort Key", value: presortedCount < keys.length ? keys : [] },
          { name: "Presorted Key", value: keys.slice(0, presortedCount) },
        ].filter(({ value }) => value.length > 0);
        return this.#make(plan, "WindowAgg", "WindowAgg", [plan.input], { details });
      }
      case "sort": {
        const keys = plan.keys.map((key) => deparseSortKey(key, this.#style));
        if (plan.presortedCount !== undefined) {
          const details = [
            { name: "Sort Key", value: keys },
            { name: "Presorted Key", value: keys.slice(0, plan.presortedCount) },
          ];
          return this.#make(plan, "Incremental Sort", "Incremental Sort", [plan.input], {
            details,
          });
        }
        return this.#make(
          plan,
          "Sort",
          plan.limitHint === undefined ? "Sort" : "Top-N Sort",
          [plan.input],
          {
            details: [{ name: "Sort Key", value: keys }],
          },
        );
      }
      case "lockRows":
        return this.#make(plan, "LockRows", "LockRows", [plan.input]);
      case "limit":
        return this.#make(plan, "Limit", "Limit", [plan.input]);
      case "distinct": {
        const type = plan.on === undefined ? "HashAggregate" : "Unique";
        const keys =
          plan.on?.map((expression) => this.#show(expression)) ??
          plan.columns.map((column) => column.name);
        return this.#make(plan, type, type, [plan.input], {
          details: plan.on === undefined ? [{ name: "Group Key", value: keys }] : [],
        });
      }
      case "setOperation": {
        if (plan.operation === "union") {
          const append = this.#make(plan, "Append", "Append", unionSides(plan));
          if (plan.all) return append;
          return {
            type: "HashAggregate",
            title: "HashAggregate",
            plans: [plan],
            details: [{ name: "Group Key", value: plan.columns.map((column) => column.name) }],
            children: [{ label: undefined, node: { ...append, plans: [] } }],
            facts: {},
          };
        }
        const word = plan.operation === "intersect" ? "Intersect" : "Except";
        const title = `HashSetOp ${word}${plan.all ? " All" : ""}`;
        return this.#make(plan, "SetOp", title, [plan.left, plan.right]);
      }
      case "with": {
        const body = this.node(plan.body);
        const ctes = plan.ctes.map((cte): ExplainChild => ({
          label: `CTE ${cte.name}`,
          node: this.node(cte.plan),
        }));
        return { ...body, children: [...ctes, ...body.children] };
      }
      case "cteScan":
        return this.#make(plan, "CTE Scan", `CTE Scan on ${quoteIdentifier(plan.name)}`, []);
      case "recursive": {
        const { start, step, wide } = plan;
        const union = this.#make(plan, "Recursive Union", "Recursive Union", [start, step]);
        if (wide === undefined) return union;
        const label = `Rounds of ${wide.rowsMin} rows or more`;
        return { ...union, children: [...union.children, { label, node: this.node(wide.step) }] };
      }
      case "modify": {
        const { modify } = plan;
        const word = { insert: "Insert", update: "Update", delete: "Delete" }[modify.kind];
        const details: ExplainDetail[] = [];
        if (modify.kind === "insert" && modify.onConflict !== undefined) {
          const { indexIds, action } = modify.onConflict;
          details.push({
            name: "Conflict Resolution",
            value: action.kind === "nothing" ? "NOTHING" : "UPDATE",
          });
          const names = indexesOf(modify.table)
            .filter((index) => indexIds.includes(index.id))
            .map((index) => index.name);
          if (names.length > 0) details.push({ name: "Conflict Arbiter Indexes", value: names });
        }
        return this.#make(
          plan,
          "ModifyTable",
          `${word} on ${quoteIdentifier(modify.table.name)}`,
          [modify.source],
          { details, facts: { Operation: word, "Relation Name": modify.table.name } },
        );
      }
    }
  }

  /** A projection or filter is shown at the node below it. */
  #over(plan: QueryPlan & { readonly kind: "project" | "filter" }, input: QueryPlan): ExplainNode {
    const below = this.node(input);
    const subplans = this.#subplans(plan);
    const details =
      plan.kind === "filter"
        ? [...below.details, { name: "Filter", value: this.#show(plan.condition) }]
        : below.details.filter((detail) => detail.name !== "Output");
    const output = this.#options.verbose && plan.kind === "project" ? this.#output(plan) : [];
    return {
      ...below,
      plans: [plan, ...below.plans],
      details: [...output, ...details],
      children: [...below.children, ...subplans],
    };
  }

  #make(
    plan: QueryPlan,
    type: string,
    title: string,
    inputs: readonly QueryPlan[],
    more: {
      readonly details?: readonly ExplainDetail[];
      readonly facts?: Readonly<Record<string, string | boolean>>;
      /** For VERBOSE, where the names of the columns say less. */
      readonly output?: readonly string[];
    } = {},
  ): ExplainNode {
    const subplans = this.#subplans(plan);
    const children = inputs.map((input): ExplainChild => ({
      label: undefined,
      node: this.node(input),
    }));
    const filter =
      plan.kind === "virtualScan" && plan.filter !== undefined
        ? [{ name: "Filter", value: this.#show(plan.filter) }]
        : [];
    return {
      type,
      title,
      plans: [plan],
      details: [
        ...(this.#options.verbose ? this.#output(plan, more.output) : []),
        ...(more.details ?? []),
        ...filter,
      ],
      children: [...children, ...subplans],
      facts: more.facts ?? {},
    };
  }

  #output(plan: QueryPlan, output?: readonly string[]): readonly ExplainDetail[] {
    if (plan.columns.length === 0) return [];
    const value =
      output ??
      (plan.kind === "project"
        ? plan.expressions.map((expression) => this.#show(expression))
        : plan.columns.map((column) => quoteIdentifier(column.name)));
    return [{ name: "Output", value }];
  }

  #scan(plan: ScanPlan): ExplainNode {
    const { table, constraint } = plan;
    const on = relation(
      table.name,
      plan.alias,
      this.#options.verbose ? table.schemaName : undefined,
    );
    const index = indexesOf(table).find((one) => one.id === plan.indexId);
    const isPrimary = plan.indexId === table.primaryIndex.id;
    const isSequential =
      isPrimary &&
      (constraint ?? plan.skipping) === undefined &&
      !plan.reverse &&
      plan.mergesBuckets !== true;
    if (index !== undefined && constraint?.terms !== undefined) {
      return this.#termScan(plan, { index, on, terms: constraint.terms });
    }
    const details = scanDetails(plan, isSequential ? undefined : index, (one) => this.#show(one));
    const facts = { "Relation Name": table.name, Alias: plan.alias };
    if (isSequential) {
      return this.#make(plan, "Seq Scan", `Seq Scan on ${on}`, [], { details, facts });
    }
    const backward = plan.reverse ? " Backward" : "";
    const name = quoteIdentifier(index?.name ?? "");
    const isCovered = index !== undefined && answersAlone(table, index, plan.columnIds);
    const kind = isCovered ? "Index Only Scan" : "Index Scan";
    return this.#make(plan, kind, `${kind}${backward} using ${name} on ${on}`, [], {
      details,
      facts: {
        ...facts,
        "Index Name": index?.name ?? "",
        "Scan Direction": plan.reverse ? "Backward" : "Forward",
      },
    });
  }

  /** A GIN index finds rows in the order of the table, as a bitmap does. */
  #termScan(
    plan: ScanPlan,
    {
      index,
      on,
      terms,
    }: {
      readonly index: IndexDescriptor;
      readonly on: string;
      readonly terms: readonly TermSearch[];
    },
  ): ExplainNode {
    const joined = (parts: readonly string[]): string =>
      parts.length === 1 ? (parts[0] ?? "") : `(${parts.join(" AND ")})`;
    const { filter } = plan;
    const conditions = filter?.kind === "and" ? filter.args : filter === undefined ? [] : [filter];
    const isSearch = (one: Expression): boolean =>
      terms.some(({ condition }) => sameExpression(condition, one));
    const recheck = conditions.filter(isSearch).map((one) => this.#show(one));
    const others = conditions.filter((one) => !isSearch(one)).map((one) => this.#show(one));
    const details: ExplainDetail[] = [{ name: "Recheck Cond", value: joined(recheck) }];
    if (others.length > 0) details.push({ name: "Filter", value: joined(others) });
    const facts = { "Relation Name": plan.table.name, Alias: plan.alias };
    const top = this.#make(plan, "Bitmap Heap Scan", `Bitmap Heap Scan on ${on}`, [], {
      details,
      facts,
    });
    const searches = terms.map(
      ({ column, operator, value }) =>
        `(${indexOperandText(plan.table, index, column)} ${operator} ${this.#show(value)})`,
    );
    const below: ExplainNode = {
      type: "Bitmap Index Scan",
      title: `Bitmap Index Scan on ${quoteIdentifier(index.name)}`,
      plans: [],
      details: [{ name: "Index Cond", value: joined(searches) }],
      children: [],
      facts: { "Index Name": index.name },
    };
    return { ...top, children: [{ label: undefined, node: below }, ...top.children] };
  }

  #join(plan: JoinPlan): ExplainNode {
    const method = {
      hash: "Hash",
      lookup: "Lookup",
      nestedLoop: "Nested Loop",
    }[plan.algorithm];
    const kind = {
      inner: "",
      left: "Left",
      right: "Right",
      full: "Full",
      semi: "Semi",
      anti: "Anti",
    }[plan.type];
    const title =
      plan.algorithm === "nestedLoop" && kind === ""
        ? method
        : [method, kind, "Join"].filter((word) => word !== "").join(" ");
    const details: ExplainDetail[] = [];
    if (plan.keys.length > 0) {
      const keys = plan.keys.map((key) => `(${this.#show(key.left)} = ${this.#show(key.right)})`);
      details.push({
        name: "Hash Cond",
        value: keys.length === 1 ? (keys[0] ?? "") : `(${keys.join(" AND ")})`,
      });
    }
    if (plan.condition !== undefined) {
      details.push({ name: "Join Filter", value: this.#show(plan.condition) });
    }
    const join = this.#make(plan, title, title, [plan.left, plan.right], {
      details,
      facts: { "Join Type": kind === "" ? "Inner" : kind },
    });
    const { wide } = plan;
    if (wide === undefined || !this.#hasRun(wide.right)) return join;
    const hashed = { label: `Hashed after ${wide.rowsMin} rows`, node: this.node(wide.right) };
    return { ...join, children: [...join.children, hashed] };
  }

  /** Plans of subqueries in the node's expressions, each under its own label. */
  #subplans(plan: QueryPlan): readonly ExplainChild[] {
    const found: Subquery[] = [];
    mapOwnExpressions(plan, (expression) => {
      someExpression(expression, (one) => {
        if (one.kind === "subquery" && !found.some((other) => other.plan === one.plan)) {
          found.push(one);
        }
        return false;
      });
      return expression;
    });
    return found.map((subquery) => {
      this.#subplanCount++;
      const word = subquery.isCorrelated ? "SubPlan" : "InitPlan";
      return { label: `${word} ${this.#subplanCount}`, node: this.node(subquery.plan) };
    });
  }

  readonly #style: DeparseStyle = {
    column: (column) =>
      column.table === undefined || !this.#isQualified(column.name)
        ? column.name
        : `${quoteIdentifier(column.table)}.${quoteIdentifier(column.name)}`,
    bareIntegers: true,
    replace: (expression) => this.#written.get(expression),
    subquery: (subquery) =>
      subquery.mode === "exists"
        ? "EXISTS(SubPlan)"
        : subquery.isCorrelated
          ? "(SubPlan)"
          : "(InitPlan)",
  };

  #isQualified(name: string): boolean {
    const isColumn = /^[\w$]+$/.test(name);
    return isColumn && (this.#options.verbose || this.#hasSeveralRelations);
  }

  #show(expression: Expression): string {
    return deparse(expression, this.#style);
  }
}

function countRelations(plan: QueryPlan): number {
  let count = 0;
  switch (plan.kind) {
    case "scan":
    case "virtualScan":
    case "functionScan":
    case "cteScan":
      count = 1;
      break;
    case "values":
      count = plan.rows.length > 1 ? 1 : 0;
      break;
    default:
      break;
  }
  mapOwnExpressions(plan, (expression) => {
    someExpression(expression, (one) => {
      if (one.kind === "subquery") count += countRelations(one.plan);
      return false;
    });
    return expression;
  });
  return inputsOf(plan).reduce((sum, input) => sum + countRelations(input), count);
}

function unionSides(plan: QueryPlan): readonly QueryPlan[] {
  if (plan.kind !== "setOperation" || plan.operation !== "union") return [plan];
  const flatten = (side: QueryPlan): readonly QueryPlan[] =>
    side.kind === "setOperation" && side.operation === "union" && side.all === plan.all
      ? unionSides(side)
      : [side];
  return [...flatten(plan.left), ...flatten(plan.right)];
}

function relation(name: string, alias: string, schema?: string): string {
  const qualified =
    schema === undefined
      ? quoteIdentifier(name)
      : `${quoteIdentifier(schema)}.${quoteIdentifier(name)}`;
  return alias === name ? qualified : `${qualified} ${quoteIdentifier(alias)}`;
}
