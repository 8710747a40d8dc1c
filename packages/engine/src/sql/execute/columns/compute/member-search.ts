import { ByteReader } from "#base/byte-reader.ts";
import type { Call, Expression } from "#sql/bind/expression.ts";
import { columnAt, type ColumnBlock } from "#sql/execute/columns/block.ts";
import type { StoredValues } from "#sql/execute/columns/column.ts";
import type { Selection } from "#sql/execute/columns/selection.ts";
import { documentBytesMax, type MemberPath } from "#sql/execute/columns/stored-cache.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { readStoredNumeric } from "#sql/types/builtin/numeric.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { Jsonb, type JsonValue } from "#sql/types/datum.ts";
import { jsonTags, seekMember, storedKey } from "#sql/types/json-bytes.ts";
import { isJsonArray, isJsonObject } from "#sql/types/json-text.ts";
import { Numeric, parseNumeric } from "#sql/types/numeric.ts";
import { isLargeDocument } from "#sql/types/stored-jsonb.ts";
import { fixedValueOf, isOnDocument, looksOf, pathOf } from "./member-paths.ts";
import { slotsOf } from "./row-by-row.ts";

/** A search is prepared for each block, so its texts and documents have to be short. */
const charactersMax = 1_024;
const partsMax = 64;
/** Each takes a pass over the documents that are left, without a pause. */
const membersMax = 4;

/** A condition is not true of a document that lacks the member, or has another string or number there. */
interface WantedMember {
  readonly path: MemberPath;
  readonly string: string | undefined;
  readonly number: Numeric | undefined;
  /** Where the document has an array there: whether one of its items has to match, or its whole text. */
  readonly inArray: "item" | "text";
}

/** Takes rows out of the selection for which a condition is not true, although not all of them. */
type Sieve = (block: ColumnBlock, selection: Selection, frame: Frame) => void;

/**
 * For `j ->> 'id' = $1`, `j -> 'id' = $1` and `j @> '{"id": 7}'`. Where each document has another value there, no cache of results helps,
 * and to compare the stored bytes takes a fraction of the time of the calls.
 */
export function memberSieveOf(condition: Expression): Sieve | undefined {
  if (condition.kind !== "call") return undefined;
  // A document contains one that it is equal to.
  const isContainment = isOnDocument(condition) && ["@>", "="].includes(condition.fn.name);
  if (!isContainment && !isTextEquality(condition)) return undefined;
  const [slot] = slotsOf(condition);
  if (slot === undefined) return undefined;
  return (block, selection, frame) => {
    const column = columnAt(block, slot);
    if (column.kind !== "stored") return;
    const members = isContainment ? containedIn(condition, frame) : comparedIn(condition, frame);
    for (const member of members.slice(0, membersMax)) keepCandidates(column, member, selection);
  };
}

function isTextEquality({ syntax, fn, args }: Call): boolean {
  const isOfTexts = fn.argTypes.every((typeOid) => typeOid === oids.text);
  return syntax === "operator" && fn.name === "=" && isOfTexts && args.some(isMemberAsText);
}

function isMemberAsText(expression: Expression): expression is Call {
  return isOnDocument(expression) && ["->>", "#>>"].includes(expression.fn.name);
}

function comparedIn({ args }: Call, frame: Frame): readonly WantedMember[] {
  const member = args.find(isMemberAsText);
  const other = args.find((arg) => arg !== member);
  const text = fixedValueOf(other, frame);
  const start = member?.args[0] && pathOf(member.args[0], frame);
  const steps = member && looksOf(member, frame)?.[0];
  if (typeof text !== "string" || start === undefined || steps === undefined) return [];
  const isNumber = text.length <= charactersMax && /^-?\d+(\.\d+)?$/.test(text);
  const number = isNumber ? parseNumeric(text) : undefined;
  return asStored({ path: [...start, ...steps], string: text, number, inArray: "text" });
}

function containedIn({ args: [document, part] }: Call, frame: Frame): readonly WantedMember[] {
  const start = document && pathOf(document, frame);
  const value = fixedValueOf(part, frame);
  const isShort = value instanceof Jsonb && !isLargeDocument(value, partsMax);
  return start !== undefined && isShort ? scalarsOf(value.value, start) : [];
}

function scalarsOf(value: JsonValue, path: MemberPath): readonly WantedMember[] {
  if (isJsonObject(value)) {
    return [...value].flatMap(([key, member]) => scalarsOf(member, [...path, key]));
  }
  return (isJsonArray(value) ? value : [value]).flatMap((item) => {
    const string = typeof item === "string" ? item : undefined;
    const number = item instanceof Numeric ? item : undefined;
    return (string ?? number) === undefined
      ? []
      : asStored({ path, string, number, inArray: "item" });
  });
}

function asStored({ path, string, number, inArray }: WantedMember): readonly WantedMember[] {
  if ([...path, string ?? ""].some(({ length }) => length > charactersMax)) return [];
  return [{ path: path.map(storedKey), string: string && storedKey(string), number, inArray }];
}

function keepCandidates(column: StoredValues, member: WantedMember, selection: Selection): void {
  const { payloads, ends, nulls } = column;
  const { rows, count } = selection;
  let kept = 0;
  for (let at = 0; at < count; at++) {
    const row = rows[at] ?? 0;
    if (nulls?.[row] === 1) continue;
    const start = row === 0 ? 0 : (ends[row - 1] ?? 0);
    const isLong = (ends[row] ?? 0) - start > documentBytesMax;
    if (isLong || mayHave(new ByteReader(payloads, start), member)) rows[kept++] = row;
  }
  selection.count = kept;
}

function mayHave(reader: ByteReader, member: WantedMember): boolean {
  const { source } = reader;
  for (const key of member.path) {
    // A step may be an index.
    if (source[reader.offset] !== jsonTags.object) return true;
    if (!seekMember(reader, key)) return false;
  }
  if (source[reader.offset] !== jsonTags.array || member.inArray === "text")
    return mayBe(reader, member);
  reader.skip(1);
  for (let left = reader.varint(); left > 0; left--) if (mayBe(reader, member)) return true;
  return false;
}

/** Unless it may be the one, the reader is behind the value then. Numbers of another scale are left to the operator. */
function mayBe(reader: ByteReader, { string, number }: WantedMember): boolean {
  const tag = reader.u8();
  if (tag === jsonTags.number) {
    const { scale, coefficient } = readStoredNumeric(reader);
    return number !== undefined && (scale !== number.scale || coefficient === number.coefficient);
  }
  if (tag !== jsonTags.string) return true;
  const length = reader.varint();
  const { source, offset } = reader;
  reader.skip(length);
  if (length !== string?.length) return false;
  let same = 0;
  while (same < length && source[offset + same] === string.charCodeAt(same)) same++;
  return same === length;
}
