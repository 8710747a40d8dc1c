import { SqlError } from "#base/errors.ts";
import { limitingZeros } from "#sql/types/implied-zeros.ts";
import { Numeric, parseNumeric } from "#sql/types/numeric.ts";
import { negateNumeric } from "#sql/types/numeric-arithmetic.ts";
import { int4Max, int4Min, invalidSyntax, parseInteger } from "#sql/types/scalar-text.ts";
import { checkPathRegex } from "./regex.ts";
import { pathError, PathScanner, type PathToken } from "./scanner.ts";
import {
  isPredicate,
  type Comparison,
  type JsonPath,
  type PathMethod,
  type PathNode,
  type PathStep,
  type PredicateNode,
  type SubscriptRange,
} from "./tree.ts";

/** Parentheses, brackets and filters within one another. The parser recurses. */
const nestingMax = 250;

/** Nodes and steps that are worked on within one another. Evaluation recurses. */
const depthMax = 1000;

const comparisons: ReadonlyMap<string, Comparison> = new Map([
  ["==", "=="],
  ["!=", "!="],
  ["<>", "!="],
  ["<", "<"],
  ["<=", "<="],
  [">", ">"],
  [">=", ">="],
]);

const methods: ReadonlyMap<string, PathMethod> = new Map(
  (["abs", "ceiling", "double", "floor", "keyvalue", "size", "type"] as const).map((method) => [
    method,
    method,
  ]),
);

const literals: ReadonlyMap<string, boolean | null> = new Map([
  ["true", true],
  ["false", false],
  ["null", null],
]);

/** The input function of type jsonpath. */
export function parsePath(text: string): JsonPath {
  return new PathParser(text).parse();
}

/**
 * By recursive descent. An expression gives items or is a predicate, which often shows only at its end: methods return
 * either, and whoever needs one of the two complains about what comes next, as PostgreSQL does.
 */
class PathParser {
  readonly #text: string;
  readonly #scanner: PathScanner;
  #token: PathToken;
  readonly #parseNumber = limitingZeros(parseNumeric);
  #nesting = 0;
  #filters = 0;
  #subscripts = 0;
  /** Told only when there is nothing wrong with the syntax. */
  #misplaced: SqlError | undefined;
  readonly #depths = new Map<PathNode, number>();

  constructor(text: string) {
    this.#text = text;
    this.#scanner = new PathScanner(text);
    this.#token = this.#scanner.next();
  }

  parse(): JsonPath {
    if (this.#isAtEnd()) throw invalidSyntax("jsonpath", this.#text);
    const strict = this.#takeWord("strict");
    if (!strict) this.#takeWord("lax");
    const root = this.#readDisjunction();
    if (!this.#isAtEnd()) throw this.#unexpected();
    if (this.#misplaced !== undefined) throw this.#misplaced;
    return { strict, root };
  }

  #unexpected(): SqlError {
    return pathError("syntax error", this.#token.near);
  }

  #advance(): void {
    this.#token = this.#scanner.next();
  }

  #isAtEnd(): boolean {
    return this.#token.kind === "end";
  }

  #isSymbol(text: string): boolean {
    return this.#token.kind === "symbol" && this.#token.text === text;
  }

  #take(text: string): boolean {
    if (!this.#isSymbol(text)) return false;
    this.#advance();
    return true;
  }

  #expect(text: string): void {
    if (!this.#take(text)) throw this.#unexpected();
  }

  /** Keywords may be written in capital letters, but for the three literals. */
  #takeWord(word: string): boolean {
    if (this.#token.kind !== "word" || this.#token.text.toLowerCase() !== word) return false;
    this.#advance();
    return true;
  }

  #expectWord(word: string): void {
    if (!this.#takeWord(word)) throw this.#unexpected();
  }

  #expectString(): string {
    const { kind, text } = this.#token;
    if (kind !== "string") throw this.#unexpected();
    this.#advance();
    return text;
  }

  /** Notes how deep a node is; `steps` are those of its path. */
  #made<Node extends PathNode>(node: Node, children: readonly PathNode[], steps = 0): Node {
    let depth = 0;
    for (const child of children) depth = Math.max(depth, this.#depths.get(child) ?? 0);
    depth += steps + 1;
    if (depth > depthMax) throw tooDeep();
    this.#depths.set(node, depth);
    return node;
  }

  #nested<Result>(read: () => Result): Result {
    if (++this.#nesting > nestingMax) throw tooDeep();
    const result = read();
    this.#nesting--;
    return result;
  }

  #predicate(node: PathNode): PredicateNode {
    if (!isPredicate(node)) throw this.#unexpected();
    return node;
  }

  #readDisjunction(): PathNode {
    let left = this.#readConjunction();
    while (isPredicate(left) && this.#take("||")) {
      const right = this.#predicate(this.#readConjunction());
      left = this.#made({ kind: "or", left, right }, [left, right]);
    }
    return left;
  }

  #readConjunction(): PathNode {
    let left = this.#readComparison();
    while (isPredicate(left) && this.#take("&&")) {
      const right = this.#predicate(this.#readComparison());
      left = this.#made({ kind: "and", left, right }, [left, right]);
    }
    return left;
  }

  #readComparison(): PathNode {
    if (this.#take("!")) {
      const operand = this.#readExists() ?? this.#readEnclosedPredicate();
      return this.#made({ kind: "not", operand }, [operand]);
    }
    const exists = this.#readExists();
    if (exists !== undefined) return exists;
    const left = this.#readSum(true);
    if (isPredicate(left)) return left;
    const operator = this.#token.kind === "symbol" ? comparisons.get(this.#token.text) : undefined;
    if (operator !== undefined) {
      this.#advance();
      const right = this.#readSum(false);
      return this.#made({ kind: "comparison", operator, left, right }, [left, right]);
    }
    if (this.#takeWord("starts")) {
      this.#expectWord("with");
      return this.#made({ kind: "prefix", operand: left, prefix: this.#readPrefix() }, [left]);
    }
    if (this.#takeWord("like_regex")) {
      const pattern = this.#expectString();
      const flags = checkPathRegex(pattern, this.#takeWord("flag") ? this.#expectString() : "");
      return this.#made({ kind: "regex", operand: left, pattern, flags }, [left]);
    }
    return left;
  }

  #readExists(): PredicateNode | undefined {
    if (!this.#takeWord("exists")) return undefined;
    this.#expect("(");
    const operand = this.#nested(() => this.#readSum(false));
    this.#expect(")");
    return this.#made({ kind: "exists", operand }, [operand]);
  }

  #readEnclosedPredicate(): PredicateNode {
    this.#expect("(");
    const predicate = this.#predicate(this.#nested(() => this.#readDisjunction()));
    this.#expect(")");
    return predicate;
  }

  #readPrefix(): PathNode {
    const { kind, text } = this.#token;
    if (kind !== "string" && kind !== "variable") throw this.#unexpected();
    this.#advance();
    return kind === "string" ? { kind: "literal", value: text } : { kind: "variable", name: text };
  }

  /** With `allowsPredicate`, a predicate in parentheses may stand here as well, but nothing is added to it. */
  #readSum(allowsPredicate: boolean): PathNode {
    let left = this.#readProduct(allowsPredicate);
    while (!isPredicate(left) && (this.#isSymbol("+") || this.#isSymbol("-"))) {
      const operator = this.#isSymbol("+") ? "+" : "-";
      this.#advance();
      const right = this.#readProduct(false);
      left = this.#made({ kind: "arithmetic", operator, left, right }, [left, right]);
    }
    return left;
  }

  #readProduct(allowsPredicate: boolean): PathNode {
    let left = this.#readSigned(allowsPredicate);
    while (!isPredicate(left)) {
      const operator = (["*", "/", "%"] as const).find((symbol) => this.#isSymbol(symbol));
      if (operator === undefined) break;
      this.#advance();
      const right = this.#readSigned(false);
      left = this.#made({ kind: "arithmetic", operator, left, right }, [left, right]);
    }
    return left;
  }

  #readSigned(allowsPredicate: boolean): PathNode {
    if (!this.#isSymbol("+") && !this.#isSymbol("-")) return this.#readPath(allowsPredicate);
    const operator = this.#isSymbol("+") ? "+" : "-";
    this.#advance();
    const operand = this.#nested(() => this.#readSigned(false));
    if (operand.kind === "literal" && operand.value instanceof Numeric) {
      const value = operator === "-" ? negateNumeric(operand.value) : operand.value;
      return this.#made({ kind: "literal", value }, []);
    }
    return this.#made({ kind: "sign", operator, operand }, [operand]);
  }

  #readPath(allowsPredicate: boolean): PathNode {
    const isEnclosed = this.#take("(");
    const start = isEnclosed ? this.#nested(() => this.#readDisjunction()) : this.#readPrimary();
    if (isEnclosed) this.#expect(")");
    const steps = start.kind === "path" ? [...start.steps] : [];
    const children: PathNode[] = [start];
    const before = steps.length;
    for (;;) {
      const step = this.#readStep(children);
      if (step === undefined) break;
      if (steps.push(step) > depthMax) throw tooDeep();
    }
    if (steps.length > before) {
      const head = start.kind === "path" ? start.head : start;
      return this.#made({ kind: "path", head, steps }, children, steps.length);
    }
    if (!isEnclosed || !isPredicate(start)) return start;
    if (!allowsPredicate) throw this.#unexpected();
    if (!this.#takeWord("is")) return start;
    this.#expectWord("unknown");
    return this.#made({ kind: "unknown", operand: start }, [start]);
  }

  #readPrimary(): PathNode {
    const { kind, text } = this.#token;
    const primary = this.#primaryOf(kind, text);
    if (primary === undefined) throw this.#unexpected();
    this.#advance();
    return primary;
  }

  #primaryOf(kind: PathToken["kind"], text: string): PathNode | undefined {
    switch (kind) {
      case "string":
        return { kind: "literal", value: text };
      case "variable":
        return { kind: "variable", name: text };
      case "number": {
        const value = this.#parseNumber(text);
        return value === undefined ? undefined : { kind: "literal", value };
      }
      case "word": {
        const value = literals.get(text);
        if (value !== undefined) return { kind: "literal", value };
        if (text.toLowerCase() !== "last") return undefined;
        if (this.#subscripts === 0) this.#misplace("LAST is allowed only in array subscripts");
        return { kind: "last" };
      }
      case "symbol":
        if (text === "$") return { kind: "root" };
        if (text !== "@") return undefined;
        if (this.#filters === 0) this.#misplace("@ is not allowed in root expressions");
        return { kind: "current" };
      case "end":
        return undefined;
    }
  }

  #misplace(message: string): void {
    this.#misplaced ??= new SqlError("syntax_error", message);
  }

  /** Adds the nodes within the step to `children`. */
  #readStep(children: PathNode[]): PathStep | undefined {
    if (this.#take(".")) return this.#readMember();
    if (this.#take("?")) {
      this.#filters++;
      const predicate = this.#readEnclosedPredicate();
      this.#filters--;
      children.push(predicate);
      return { kind: "filter", predicate };
    }
    if (!this.#take("[")) return undefined;
    if (this.#take("*")) {
      this.#expect("]");
      return { kind: "items" };
    }
    this.#subscripts++;
    const ranges: SubscriptRange[] = [];
    do {
      const from = this.#nested(() => this.#readSum(false));
      const to = this.#takeWord("to") ? this.#nested(() => this.#readSum(false)) : undefined;
      ranges.push({ from, to });
      children.push(from, to ?? from);
    } while (this.#take(","));
    this.#subscripts--;
    this.#expect("]");
    return { kind: "subscripts", ranges };
  }

  /** What follows a point. */
  #readMember(): PathStep {
    if (this.#take("*")) return { kind: "members" };
    if (this.#take("**")) return this.#readDescendants();
    const { kind, text } = this.#token;
    if (kind !== "word" && kind !== "string") throw this.#unexpected();
    this.#advance();
    const word = kind === "word" ? text.toLowerCase() : "";
    const method = methods.get(word);
    if ((method === undefined && word !== "datetime") || !this.#take("(")) {
      return { kind: "member", name: text };
    }
    if (method !== undefined) {
      this.#expect(")");
      return { kind: "method", method };
    }
    const template = this.#isSymbol(")") ? undefined : this.#expectString();
    this.#expect(")");
    return { kind: "datetime", template };
  }

  #readDescendants(): PathStep {
    if (!this.#take("{")) return { kind: "descendants", first: 0, last: Infinity };
    const first = this.#readLevel();
    const last = this.#takeWord("to") ? this.#readLevel() : first;
    this.#expect("}");
    return { kind: "descendants", first, last };
  }

  #readLevel(): number {
    if (this.#takeWord("last")) return Infinity;
    const { kind, text } = this.#token;
    if (kind !== "number" || !/^\d+$/.test(text)) throw this.#unexpected();
    const level = parseInteger(text, "integer", int4Min, int4Max);
    this.#advance();
    return level;
  }
}

function tooDeep(): SqlError {
  return new SqlError("statement_too_complex", "stack depth limit exceeded");
}
