import { allSteps, type Steps } from "#base/steps.ts";
import { ChunkedList } from "#sql/types/chunked-list.ts";
import type { Node, TypeName } from "./ast.ts";
import { CharacterIndex } from "./character-index.ts";
import { treeOfAnyText } from "./grammar-job.ts";
import { LexemeReader, nextLexemeAt } from "./lexeme-reader.ts";
import { LongList, type ListItem } from "./long-list.ts";
import { PlainItems, skipBlanks } from "./plain-items.ts";
import { originalLocations } from "./source-text.ts";

const comma = 0x2c;
const opening = 0x28;
const closing = 0x29;

/** Characters read in one go. */
const stepLength = 16_384;
/** The grammar takes a tenth of a second for an item with more. Such a list is given to it in stretches instead. */
const itemLexemesMax = 32_768;
/** Text that the grammar gets in one go: some milliseconds. */
const pieceLengthMax = 4_096;

/** Words that make an expression more than a value, and `in`, whose list may be a long one of its own. */
const beyondValues: ReadonlySet<string> = new Set(["select", "with", "table", "values", "in"]);

/** Nodes that values are made of. Whatever else there is has a meaning that depends on its place. */
const valueNodes: ReadonlySet<string> = new Set([
  "A_Const",
  "A_Expr",
  "A_ArrayExpr",
  "ParamRef",
  "TypeCast",
  "SQLValueFunction",
  "SetToDefault",
]);

/** What other nodes are made of. */
const plainNodes: ReadonlySet<string> = new Set(["String", "Integer", "Float", "List"]);

export interface ReadList {
  readonly list: LongList;
  /** Behind its last closing bracket. */
  readonly end: number;
}

/**
 * Reads the list that begins with the bracket at `start`: of IN, or the rows of VALUES. Plain constants and
 * parameters are read here, some fifty times as fast as by the grammar; the rest goes to the grammar piece by piece.
 * Undefined when it is no list of values alone, or no list at all: then the grammar has to see it whole.
 */
export function* readList(
  text: string,
  start: number,
  kind: "in" | "values",
): Steps<ReadList | undefined> {
  const reader = new ListReader(text, start, kind);
  let width = kind === "in" ? 1 : undefined;
  let at = start;
  for (;;) {
    const before = reader.items.length;
    const end = yield* reader.row(at);
    if (end === undefined) return undefined;
    const found = reader.items.length - before;
    if (found === 0 || (width !== undefined && kind === "values" && found !== width)) {
      return undefined;
    }
    width ??= found;
    // The stand-in must be all rows, also those behind a comment.
    const next = nextLexemeAt(text, end);
    if (kind === "in" || text.charCodeAt(next) !== comma) {
      if (!(yield* reader.finish())) return undefined;
      return { list: new LongList(width, reader.items, reader.starts), end };
    }
    at = nextLexemeAt(text, next + 1);
  }
}

class ListReader {
  readonly items = new ChunkedList<ListItem>();
  readonly starts = new ChunkedList<number>();
  readonly #text: string;
  readonly #kind: "in" | "values";
  readonly #plain: PlainItems;
  /** Items that the grammar has to read. */
  #left: { readonly item: number; readonly start: number; readonly end: number }[] = [];
  #leftLength = 0;
  #stepEnd: number;
  readonly #typeNames = new Map<string, TypeName | undefined>();

  constructor(text: string, start: number, kind: "in" | "values") {
    this.#stepEnd = start + stepLength;
    this.#text = text;
    this.#kind = kind;
    this.#plain = new PlainItems(text, kind === "values", (name) => this.#typeName(name));
  }

  /** Reads `(item, item …)`; answers where it ends. */
  *row(start: number): Steps<number | undefined> {
    const text = this.#text;
    if (text.charCodeAt(start) !== opening) return undefined;
    let at = start + 1;
    for (;;) {
      at = skipBlanks(text, at);
      const plainEnd = this.#plain.read(at);
      const end = plainEnd ?? this.#leaveToGrammar(at);
      if (end === undefined) return undefined;
      this.items.push(plainEnd === undefined ? null : this.#plain.item);
      this.starts.push(at);
      if (this.#leftLength > pieceLengthMax) {
        if (!(yield* this.finish())) return undefined;
        this.#stepEnd = 0;
      }
      at = end + 1;
      if (at >= this.#stepEnd) {
        yield;
        this.#stepEnd = at + stepLength;
      }
      if (text.charCodeAt(end) === closing) return at;
    }
  }

  /** Has the grammar read what was left to it. False: some of it is more than a value. */
  *finish(): Steps<boolean> {
    const left = this.#left;
    if (left.length === 0) return true;
    this.#left = [];
    this.#leftLength = 0;
    const nodes = yield* valuesOf(
      left.map(({ start, end }) => ({ start, text: this.#text.slice(start, end) })),
      this.#kind,
    );
    if (nodes === undefined) return false;
    for (const [at, { item }] of left.entries()) this.items.set(item, nodes[at] ?? null);
    return true;
  }

  #typeName(typeText: string): TypeName | undefined {
    if (this.#typeNames.has(typeText)) return this.#typeNames.get(typeText);
    const [cast] = allSteps(valuesOf([{ start: 0, text: `NULL::${typeText}` }], this.#kind)) ?? [];
    const typeName = cast !== undefined && "TypeCast" in cast ? cast.TypeCast.typeName : undefined;
    this.#typeNames.set(typeText, typeName);
    return typeName;
  }

  /** Finds the end of an item, which the grammar reads later, with others. */
  #leaveToGrammar(start: number): number | undefined {
    const reader = new LexemeReader(this.#text, start);
    let depth = 0;
    for (let count = 0; ; count++) {
      if (count > itemLexemesMax || !reader.next()) return undefined;
      if (reader.kind === "word" && beyondValues.has(reader.word)) return undefined;
      if (reader.kind !== "sign") continue;
      if (reader.isSign(";")) return undefined;
      if (depth === 0 && (reader.isSign(",") || reader.isSign(")"))) break;
      if (reader.isSign("(") || reader.isSign("[")) depth++;
      else if (reader.isSign(")") || reader.isSign("]")) depth--;
    }
    const end = reader.start;
    this.#left.push({ item: this.items.length, start, end });
    this.#leftLength += end - start;
    return end;
  }
}

interface Piece {
  readonly start: number;
  readonly text: string;
}

/** What the grammar makes of each piece, with locations in the whole text. */
function* valuesOf(
  pieces: readonly Piece[],
  kind: "in" | "values",
): Steps<readonly Node[] | undefined> {
  const { tree } = yield* treeOfAnyText(`VALUES (${pieces.map(({ text }) => text).join("),(")})`);
  const statement = tree?.stmts?.[0]?.stmt;
  if (tree?.stmts?.length !== 1 || statement === undefined || !("SelectStmt" in statement)) {
    return undefined;
  }
  const rows = statement.SelectStmt.valuesLists ?? [];
  if (rows.length !== pieces.length) return undefined;
  const nodes: Node[] = [];
  let startByte = "VALUES (".length;
  for (const [at, { start, text }] of pieces.entries()) {
    const row = rows[at];
    const items = row !== undefined && "List" in row ? (row.List.items ?? []) : [];
    const [node] = items;
    if (node === undefined || items.length > 1) return undefined;
    if (!placeValue(node, { start, startByte, index: yield* CharacterIndex.steps(text), kind })) {
      return undefined;
    }
    nodes.push(node);
    startByte += Buffer.byteLength(text) + "),(".length;
  }
  return nodes;
}

interface Place {
  readonly start: number;
  readonly startByte: number;
  readonly index: CharacterIndex;
  readonly kind: "in" | "values";
}

/** Gives a new node its locations in the whole text. False: it is more than a value. */
function placeValue(value: unknown, place: Place): boolean {
  if (typeof value !== "object" || value === null) return true;
  const fields = value as { location?: number };
  if (fields.location !== undefined && fields.location >= place.startByte) {
    const unit = place.index.unitAtByte(fields.location - place.startByte);
    fields.location = originalLocations + place.start + unit;
  }
  return Object.entries(value).every(
    ([tag, inner]) =>
      (!isOther(tag) || (tag === "FuncCall" && place.kind === "values")) &&
      placeValue(inner, place),
  );
}

/** A node that is no value by itself. Names of fields begin in lower case, those of nodes in upper case. */
function isOther(tag: string): boolean {
  return /^[A-Z]/.test(tag) && !valueNodes.has(tag) && !plainNodes.has(tag);
}
