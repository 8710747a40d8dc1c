import type { A_Const, A_Expr, Node, SelectStmt } from "./ast.ts";

const comparisons: ReadonlySet<string> = new Set("= <> != < <= > >= @> <@ &&".split(" "));
const accessors: ReadonlySet<string> = new Set(["->", "->>", "#>", "#>>"]);
/** The kinds of operators that have a list, an array or another value on their right. */
const comparingKinds: ReadonlySet<A_Expr["kind"]> = new Set([
  "AEXPR_IN",
  "AEXPR_BETWEEN",
  "AEXPR_NOT_BETWEEN",
  "AEXPR_OP_ANY",
  "AEXPR_OP_ALL",
  "AEXPR_DISTINCT",
  "AEXPR_NOT_DISTINCT",
] as const);
/** ORMs put these around both sides to ignore the case. */
const caseFunctions: ReadonlySet<string> = new Set(["lower", "upper"]);
const computations: ReadonlySet<string> = new Set(["+", "-", "*", "/", "%", "||"]);

/**
 * Finds the constants of a statement that are nothing but values, in subqueries and WITH queries too:
 *
 * - what INSERT … VALUES gives to a column, or UPDATE sets one to;
 * - what a condition of WHERE or ON compares with a column, or with something computed from one;
 * - what is computed with a column in these places.
 *
 * There nothing can be concluded from the value before a row is read.
 */
export function plainValues(statement: Node): ReadonlySet<A_Const> {
  const finder = new ValueFinder();
  finder.within(statement);
  return finder.found;
}

class ValueFinder {
  readonly found = new Set<A_Const>();

  /** Any part of a tree. */
  within(part: unknown): void {
    if (typeof part !== "object" || part === null) return;
    for (const inner of Object.values(part)) this.within(inner);
    if (!Array.isArray(part)) this.#ofNode(part as Node);
  }

  #ofNode(node: Node): void {
    if ("SelectStmt" in node) this.#query(node.SelectStmt);
    else if ("DeleteStmt" in node) this.#condition(node.DeleteStmt.whereClause);
    else if ("UpdateStmt" in node) this.#change(node.UpdateStmt);
    else if ("JoinExpr" in node) this.#condition(node.JoinExpr.quals);
    else if ("InsertStmt" in node) {
      const { selectStmt: source, onConflictClause = {} } = node.InsertStmt;
      if (source !== undefined && "SelectStmt" in source) this.#all(source.SelectStmt.valuesLists);
      this.#change(onConflictClause);
    }
  }

  /** The sides of a set operation have no tag of their own. */
  #query({ larg, rarg, whereClause }: SelectStmt): void {
    for (const side of [larg, rarg]) if (side !== undefined) this.#query(side);
    this.#condition(whereClause);
  }

  #change({ targetList = [], whereClause }: { targetList?: Node[]; whereClause?: Node }): void {
    for (const target of targetList) {
      const { val, indirection } = "ResTarget" in target ? target.ResTarget : {};
      if (indirection === undefined) this.#value(val);
    }
    this.#condition(whereClause);
  }

  #condition(node: Node | undefined): void {
    if (node === undefined) return;
    if ("BoolExpr" in node) {
      for (const arg of node.BoolExpr.args ?? []) this.#condition(arg);
    } else if ("A_Expr" in node && comparingKinds.has(node.A_Expr.kind)) {
      const { lexpr, rexpr } = node.A_Expr;
      if (lexpr !== undefined && readsColumn(lexpr)) this.#value(rexpr);
    } else this.#besideColumn(node, comparisons);
  }

  #all(values: readonly Node[] = []): void {
    for (const value of values) this.#value(value);
  }

  /** A constant, several of them, or something computed from a column. */
  #value(node: Node | undefined): void {
    if (node === undefined) return;
    if ("A_Const" in node) this.found.add(node.A_Const);
    else if ("List" in node) this.#all(node.List.items);
    else if ("RowExpr" in node) this.#all(node.RowExpr.args);
    else if ("A_ArrayExpr" in node) this.#all(node.A_ArrayExpr.elements);
    else if ("TypeCast" in node) {
      const { arg } = node.TypeCast;
      if (arg !== undefined && ("A_Const" in arg || "A_ArrayExpr" in arg)) this.#value(arg);
    } else if ("FuncCall" in node) {
      if (caseFunctions.has(onlyName(node.FuncCall.funcname))) this.#all(node.FuncCall.args);
    } else this.#besideColumn(node, computations);
  }

  /** The constants of an operator whose other side has a column. */
  #besideColumn(node: Node, operators: ReadonlySet<string>): void {
    const sides = operatorSides(node, operators);
    if (sides === undefined) return;
    const { left, right } = sides;
    if (readsColumn(right)) this.#value(left);
    else this.#besideColumn(left, computations);
    if (readsColumn(left)) this.#value(right);
    else this.#besideColumn(right, computations);
  }
}

function operatorSides(
  node: Node,
  operators: ReadonlySet<string>,
): { readonly left: Node; readonly right: Node } | undefined {
  if (!("A_Expr" in node)) return undefined;
  const { kind = "AEXPR_OP", name, lexpr, rexpr } = node.A_Expr;
  if (kind !== "AEXPR_OP" || lexpr === undefined || rexpr === undefined) return undefined;
  return operators.has(onlyName(name)) ? { left: lexpr, right: rexpr } : undefined;
}

/** Empty for a name with a schema. */
function onlyName([name, ...more]: readonly Node[] = []): string {
  return name !== undefined && "String" in name && more.length === 0
    ? (name.String.sval ?? "")
    : "";
}

/** Whether it is a column or computed from one: no value of a constant beside it makes it one itself. */
function readsColumn(node: Node): boolean {
  if ("ColumnRef" in node) return true;
  if ("TypeCast" in node) return node.TypeCast.arg !== undefined && readsColumn(node.TypeCast.arg);
  if ("FuncCall" in node) return node.FuncCall.args?.some(readsColumn) === true;
  if ("RowExpr" in node) return node.RowExpr.args?.every(readsColumn) === true;
  const sides = operatorSides(node, computations) ?? operatorSides(node, accessors);
  return sides !== undefined && (readsColumn(sides.left) || readsColumn(sides.right));
}
