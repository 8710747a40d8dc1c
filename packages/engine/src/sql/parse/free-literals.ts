import type { A_Const, Node } from "./ast.ts";
import type { ParsedStatement } from "./parser.ts";
import { plainValues } from "./plain-values.ts";
import type { TextLiterals } from "./text-literals.ts";

/** A constant in whose place a parameter may stand. */
export interface FreeLiteral {
  /** Among the constants of the text. */
  readonly at: number;
  /** The grammar made one constant of it and the minus before it. */
  readonly isNegated: boolean;
  /** As in the tree. */
  readonly location: number;
}

/** A statement with parameters in place of some free constants, $1 for the first in `free`. */
export interface FreedStatement {
  readonly node: Node;
  readonly free: readonly FreeLiteral[];
}

/** The places of the free constants among those of the text. They depend on the text's shape alone. */
export interface FreePlaces {
  /** See `plainValues`. */
  readonly values: readonly number[];
  /** All others, such as the arguments of functions. Some say how a thing is done, as in `date_trunc('day', at)`. */
  readonly operands: readonly number[];
}

const statementKinds = ["SelectStmt", "InsertStmt", "UpdateStmt", "DeleteStmt"];
/** Of objects and arrays in a tree. Each operator is asked whether any below it reads a column. */
const depthMax = 200;

/** The constants in these parts of a tree belong to a type, choose an index, or tell the planner how many rows there are. */
const fixedParts: ReadonlySet<string> = new Set([
  "typeName",
  "coldeflist",
  "infer",
  "limitCount",
  "limitOffset",
  "startOffset",
  "endOffset",
  "cycle_clause",
  "RangeTableSample",
]);

/** Where a constant by itself is the number of a column, also within the parentheses of a list. */
const placeLists: ReadonlySet<string> = new Set(["sortClause", "groupClause", "distinctClause"]);

export function freePlaces({ node }: ParsedStatement, literals: TextLiterals): FreePlaces {
  if (!statementKinds.some((kind) => kind in node) || !isShallow(node, depthMax)) {
    return { values: [], operands: [] };
  }
  const plain = plainValues(node);
  const find = literalFinder(literals);
  const [values, operands] = [new Set<number>(), new Set<number>()];
  mapFree(node, (constant) => {
    const literal = find(constant);
    if (literal !== undefined) (plain.has(constant) ? values : operands).add(literal.at);
    return undefined;
  });
  return { values: [...values], operands: [...operands] };
}

/** `places` are some of `freePlaces`. */
export function freeLiterals(
  { node }: ParsedStatement,
  literals: TextLiterals,
  places: ReadonlySet<number>,
): FreedStatement {
  const find = literalFinder(literals);
  const free: FreeLiteral[] = [];
  // The tree of SET (a, b) = (1, 2) has the row once for each column.
  const numbers = new Map<number, number>();
  const freed = mapFree(node, (constant) => {
    const literal = find(constant);
    if (literal === undefined || !places.has(literal.at)) return undefined;
    const number = numbers.get(literal.at) ?? free.push(literal);
    numbers.set(literal.at, number);
    return { ParamRef: { number, location: literal.location } };
  });
  return { node: freed, free };
}

function isShallow(part: unknown, depth: number): boolean {
  if (typeof part !== "object" || part === null) return true;
  return depth > 0 && Object.values(part).every((inner) => isShallow(inner, depth - 1));
}

/** A copy of the tree, in which `replace` has had its say on each free constant. */
function mapFree(statement: Node, replace: (constant: A_Const) => Node | undefined): Node {
  const within = (part: unknown, mayBePlace: boolean): unknown => {
    if (Array.isArray(part)) return part.map((item: unknown) => within(item, mayBePlace));
    if (typeof part !== "object" || part === null) return part;
    const node = part as Node;
    if ("A_Const" in node) return mayBePlace ? node : (replace(node.A_Const) ?? node);
    if (hasFixedArguments(node)) return node;
    const hasPlaces = mayBePlace && !isComputed(node);
    return Object.fromEntries(
      Object.entries(part).map(([name, inner]) => [
        name,
        fixedParts.has(name) ? inner : within(inner, hasPlaces || placeLists.has(name)),
      ]),
    );
  };
  return within(statement, false) as Node;
}

/** The binder fits a constant to a modifier itself, and the planner counts the rows of a series. */
function hasFixedArguments(node: Node): boolean {
  if ("TypeCast" in node) {
    const { arg, typeName } = node.TypeCast;
    return typeName?.typmods !== undefined && arg !== undefined && "A_Const" in arg;
  }
  const name = "FuncCall" in node ? node.FuncCall.funcname?.at(-1) : undefined;
  return name !== undefined && "String" in name && name.String.sval === "generate_series";
}

const computedKinds = "A_Expr FuncCall CaseExpr CoalesceExpr MinMaxExpr SubLink TypeCast".split(
  " ",
);

function isComputed(node: Node): boolean {
  return computedKinds.some((kind) => kind in node);
}

/** The function gives undefined for a constant that the grammar has made up, or has made of more than a minus and a number. */
function literalFinder({
  text,
  starts,
}: TextLiterals): (constant: A_Const) => FreeLiteral | undefined {
  const byLocation = new Map<number, FreeLiteral>();
  let unit = 0;
  // The tree counts bytes.
  let byte = 0;
  for (const [at, start] of starts.entries()) {
    const before = text.slice(unit, start);
    byte += Buffer.byteLength(before);
    unit = start;
    byLocation.set(byte, { at, isNegated: false, location: byte });
    const signed = before.replace(/(?<![\t-\r ])[\t-\r ]+$/, "");
    const location = byte - (before.length - signed.length) - 1;
    if (signed.endsWith("-")) byLocation.set(location, { at, isNegated: true, location });
  }
  return ({ location = -1 }) => byLocation.get(location);
}
