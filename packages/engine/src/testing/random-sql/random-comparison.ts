import { isDeepStrictEqual } from "node:util";
import { answerOf, comparable } from "#testing/statement-comparison.ts";
import { StatementOracle, type OracleAnswer } from "#testing/statement-oracle.ts";
import { RandomProgram } from "./random-program.ts";
import { memorySubject, type OpenSubject } from "./subject.ts";

export interface Difference {
  readonly sql: string;
  readonly expected: string;
  readonly actual: string;
}

export interface ProgramResult {
  readonly statements: number;
  readonly codes: ReadonlyMap<string, number>;
  readonly differences: readonly Difference[];
}

/** Runs the program of one seed here and on PostgreSQL. It ends at a change with another outcome: the data differ. */
export async function compareProgram(
  url: string,
  seed: number,
  count: number,
  open: OpenSubject = memorySubject,
): Promise<ProgramResult> {
  const subject = await open(seed);
  const session = await subject.connect(1);
  const send = (text: string) => subject.run(answerOf(session, text));
  const schema = `holo_random_${seed}`;
  const oracle = await StatementOracle.open(url, schema);
  // Definitions have the schema's name.
  await send(`CREATE SCHEMA ${schema}; SET search_path = ${schema}`);
  const differences: Difference[] = [];
  const codes = new Map<string, number>();
  let statements = 0;
  try {
    for (const { sql, isOrdered, isChange, onDone } of new RandomProgram(seed).statements(count)) {
      statements++;
      await subject.disturb();
      const expected = await oracle.run(sql);
      const actual = await send(sql);
      const code = expected.code ?? "00000";
      codes.set(code, (codes.get(code) ?? 0) + 1);
      if (!areEqual(sql, isOrdered, expected, actual)) {
        differences.push({
          sql,
          expected: show(expected, actual),
          actual: show(actual, expected),
        });
        if (isChange) break;
      }
      if (expected.code === undefined) onDone?.();
      // Every second program is planned by statistics, which are mostly out of date.
      if (seed % 2 === 0 && statements % 20 === 0) await send("ANALYZE");
    }
  } finally {
    await oracle.close();
    await subject.close();
  }
  return { statements, codes, differences };
}

export function areEqual(
  sql: string,
  isOrdered: boolean,
  expected: OracleAnswer,
  actual: OracleAnswer,
): boolean {
  if (isAnyViolation(sql, expected) && isAnyViolation(sql, actual)) return true;
  return (
    isDeepStrictEqual(comparable(sql, expected, isOrdered), comparable(sql, actual, isOrdered)) &&
    isDeepStrictEqual(expected.columns, actual.columns)
  );
}

/** Values too long or too large for their columns. */
const misfits: readonly (string | undefined)[] = ["22001", "22003"];

/** Of several rows that break several constraints, or do not fit their columns, it is open which one is reported. */
function isAnyViolation(sql: string, { code }: OracleAnswer): boolean {
  const isOfOneRow = sql.startsWith("INSERT") && !/\), \(|SELECT/.test(sql);
  const isChange = /^(INSERT|UPDATE|WITH)/.test(sql);
  return !isOfOneRow && (code?.startsWith("23") === true || (isChange && misfits.includes(code)));
}

const shownRows = 12;

/** Columns, the rows that the other answer does not have, and the tag. */
export function show(
  { code, message, columns, rows, tag }: OracleAnswer,
  other: OracleAnswer,
): string {
  if (code !== undefined) return `${code} ${message}`;
  const others = new Set(other.rows.map(lineOf));
  const lines = rows.map(lineOf).filter((line) => !others.has(line));
  return [columns.join(", "), ...lines.slice(0, shownRows), tag].join("\n  ");
}

function lineOf(row: readonly (string | null)[]): string {
  return row.map((value) => value ?? "∅").join(" | ");
}
