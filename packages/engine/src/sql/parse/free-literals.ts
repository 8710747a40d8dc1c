import type { A_Const, A_Expr, InsertStmt, Node, ResTarget, SelectStmt } from "./ast.ts";
import type { ParsedStatement } from "./parser.ts";
import type { TextLiterals } from "./text-literals.ts";

/** A constant that may have any value: the statement means the same but for it. */
export interface FreeLiteral {
  /** Among the constants of the text. */
  readonly at: number;
  /** The grammar made one constant of it and the minus before it. */
  readonly isNegated: boolean;
}

/** A statement with parameters in place of its free constants, $1 for the first in `free`. */
export interface FreedStatement {
  readonly node: Node;
  readonly free: readonly FreeLiteral[];
}

const statementKinds = ["SelectStmt", "InsertStmt", "UpdateStmt", "DeleteStmt"];
/** Of objects and arrays in a tree. Each operator is asked whether any below it reads a column. */
const depthMax = 200;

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
 * Finds the constants of a statement that are nothing but values:
 *
 * - what INSERT … VALUES gives to a column, or UPDATE sets one to;
 * - what a condition of WHERE or ON compares with a column, or with something computed from one;
 * - what is computed with a column in these places.
 *
 * There nothing can be concluded from the value before a row is read, in subqueries and WITH queries no more than outside. All others
 * (LIMIT 1, ORDER BY 1, numeric(10, 2), most arguments of functions …) stay as they are. The answer depends on the text's shape alone.
 * `only` has the places of the constants that are to become parameters, if not all are.
 */
export function freeLiterals(
  { node }: ParsedStatement,
  literals: TextLiterals,
  only?: ReadonlySet<number>,
): FreedStatement {
  if (!statementKinds.some((kind) => kind in node) || !isShallow(node, depthMax)) {
    return { node, free: [] };
  }
  const taker = new LiteralTaker(literals, only);
  return { node: taker.within(node), free: taker.free };
}

function isShallow(part: unknown, depth: number): boolean {
  if (typeof part !== "object" || part === null) return true;
  return depth > 0 && Object.values(part).every((inner) => isShallow(inner, depth - 1));
}

class LiteralTaker {
  readonly free: FreeLiteral[] = [];
  readonly #literals: TextLiterals;
  readonly #only: ReadonlySet<number> | undefined;
  /** By the byte where they begin, as the tree counts. */
  readonly #atByte = new Map<number, number>();

  constructor(literals: TextLiterals, only: ReadonlySet<number> | undefined) {
    this.#only = only;
    this.#literals = literals;
    const { text, starts } = literals;
    let unit = 0;
    let byte = 0;
    for (const [at, start] of starts.entries()) {
      byte += Buffer.byteLength(text.slice(unit, start));
      unit = start;
      this.#atByte.set(byte, at);
    }
  }

  /** A copy of any part of a tree, with parameters in all statements and joins that it has. */
  within<Part>(part: Part): Part {
    if (Array.isArray(part)) return part.map((item: unknown) => this.within(item)) as Part;
    if (typeof part !== "object" || part === null) return part;
    const entries = Object.entries(part).map(([name, inner]) => [name, this.within(inner)]);
    return this.#ofNode(Object.fromEntries(entries) as Node) as Part;
  }

  #ofNode(node: Node): Node {
    if ("SelectStmt" in node) return { SelectStmt: this.#query(node.SelectStmt) };
    if ("DeleteStmt" in node) return { DeleteStmt: this.#withWhere(node.DeleteStmt) };
    if ("UpdateStmt" in node) return { UpdateStmt: this.#change(node.UpdateStmt) };
    if ("InsertStmt" in node) return { InsertStmt: this.#insert(node.InsertStmt) };
    if (!("JoinExpr" in node) || node.JoinExpr.quals === undefined) return node;
    return { JoinExpr: { ...node.JoinExpr, quals: this.#condition(node.JoinExpr.quals) } };
  }

  /** The sides of a set operation have no tag of their own. */
  #query(query: SelectStmt): SelectStmt {
    const { larg, rarg } = query;
    if (larg === undefined || rarg === undefined) return this.#withWhere(query);
    return { ...query, larg: this.#query(larg), rarg: this.#query(rarg) };
  }

  #insert(insert: InsertStmt): InsertStmt {
    const { selectStmt, onConflictClause } = insert;
    const freed = { ...insert };
    if (selectStmt !== undefined && "SelectStmt" in selectStmt) {
      freed.selectStmt = { SelectStmt: this.#rows(selectStmt.SelectStmt) };
    }
    if (onConflictClause !== undefined) freed.onConflictClause = this.#change(onConflictClause);
    return freed;
  }

  #change<Change extends { targetList?: Node[]; whereClause?: Node }>(change: Change): Change {
    const targetList = change.targetList?.map((target) => this.#assignment(target));
    return this.#withWhere(targetList === undefined ? change : { ...change, targetList });
  }

  #withWhere<Statement extends { whereClause?: Node }>(statement: Statement): Statement {
    const { whereClause } = statement;
    if (whereClause === undefined) return statement;
    return { ...statement, whereClause: this.#condition(whereClause) };
  }

  #rows(values: SelectStmt): SelectStmt {
    const { valuesLists } = values;
    if (valuesLists === undefined) return values;
    const lists = valuesLists.map((row): Node => {
      if (!("List" in row)) return row;
      return { List: { items: (row.List.items ?? []).map((item) => this.#value(item)) } };
    });
    return { ...values, valuesLists: lists };
  }

  #assignment(target: Node): Node {
    if (!("ResTarget" in target)) return target;
    const { val, indirection } = target.ResTarget;
    if (val === undefined || indirection !== undefined) return target;
    const assigned: ResTarget = { ...target.ResTarget, val: this.#value(val) };
    return { ResTarget: assigned };
  }

  #condition(node: Node): Node {
    if ("BoolExpr" in node) {
      const args = (node.BoolExpr.args ?? []).map((arg) => this.#condition(arg));
      return { BoolExpr: { ...node.BoolExpr, args } };
    }
    return this.#listBeside(node) ?? this.#besideColumn(node, comparisons);
  }

  /** `column IN (1, 2)`, `column = ANY (…)` and their like; undefined if the node is something else. */
  #listBeside(node: Node): Node | undefined {
    if (!("A_Expr" in node)) return undefined;
    const { kind, lexpr, rexpr } = node.A_Expr;
    if (!comparingKinds.has(kind) || lexpr === undefined || rexpr === undefined) return undefined;
    if (!readsColumn(lexpr)) return undefined;
    return { A_Expr: { ...node.A_Expr, rexpr: this.#value(rexpr) } };
  }

  /** A constant, several of them, or something computed from a column. */
  #value(node: Node): Node {
    return this.#constant(node) ?? this.#several(node) ?? this.#besideColumn(node, computations);
  }

  #several(node: Node): Node | undefined {
    const values = (items: readonly Node[] = []) => items.map((item) => this.#value(item));
    if ("List" in node) return { List: { items: values(node.List.items) } };
    if ("RowExpr" in node) return { RowExpr: { ...node.RowExpr, args: values(node.RowExpr.args) } };
    if ("A_ArrayExpr" in node) {
      return { A_ArrayExpr: { ...node.A_ArrayExpr, elements: values(node.A_ArrayExpr.elements) } };
    }
    if (
      "TypeCast" in node &&
      node.TypeCast.arg !== undefined &&
      "A_ArrayExpr" in node.TypeCast.arg
    ) {
      return { TypeCast: { ...node.TypeCast, arg: this.#value(node.TypeCast.arg) } };
    }
    if (!("FuncCall" in node) || !caseFunctions.has(onlyName(node.FuncCall.funcname)))
      return undefined;
    return { FuncCall: { ...node.FuncCall, args: values(node.FuncCall.args) } };
  }

  /** Frees the constants of an operator whose other side has a column. */
  #besideColumn(node: Node, operators: ReadonlySet<string>): Node {
    const sides = operatorSides(node, operators);
    if (sides === undefined || !("A_Expr" in node)) return node;
    const { left, right } = sides;
    const lexpr = readsColumn(right) ? this.#value(left) : this.#besideColumn(left, computations);
    const rexpr = readsColumn(left) ? this.#value(right) : this.#besideColumn(right, computations);
    return { A_Expr: { ...node.A_Expr, lexpr, rexpr } };
  }

  /** The parameter for a constant, or for one with a cast; undefined if the node is something else. */
  #constant(node: Node): Node | undefined {
    if ("TypeCast" in node) {
      const { arg, typeName } = node.TypeCast;
      if (arg === undefined || !("A_Const" in arg) || typeName?.typmods !== undefined) {
        return undefined;
      }
      const taken = this.#take(arg.A_Const);
      return taken && { TypeCast: { ...node.TypeCast, arg: taken } };
    }
    return "A_Const" in node ? this.#take(node.A_Const) : undefined;
  }

  #take({ location = 0 }: A_Const): Node | undefined {
    const own = this.#atByte.get(location);
    const at = own ?? this.#negatedAt(location);
    if (at === undefined || this.#only?.has(at) === false) return undefined;
    this.free.push({ at, isNegated: own === undefined });
    return { ParamRef: { number: this.free.length, location } };
  }

  /** The number behind the minus at this byte. */
  #negatedAt(location: number): number | undefined {
    const { text, starts } = this.#literals;
    for (const [byte, at] of this.#atByte) {
      if (byte <= location) continue;
      // Only ASCII in between, so bytes are units.
      const start = starts[at] ?? 0;
      return /^-\s*$/.test(text.slice(start - (byte - location), start)) ? at : undefined;
    }
    return undefined;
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
