import type { Session } from "#sql/session/protocol.ts";
import { runText } from "./sql-client.ts";
import { describeColumn, type OracleAnswer } from "./statement-oracle.ts";

/** What one of our sessions says to a text, in the form of PostgreSQL's answer. */
export async function answerOf(
  session: Session,
  text: string,
  run = runText,
): Promise<OracleAnswer> {
  const { results, error } = await run(session, text);
  const { code, message } = error ?? { code: undefined, message: undefined };
  const last = error === undefined ? results.at(-1) : undefined;
  const columns = (last?.columns ?? []).map((name, at) =>
    describeColumn(name, last?.typeOids?.[at] ?? 0),
  );
  return { rows: last?.rows ?? [], tag: last?.tag ?? "", columns, code, message };
}

/** Rows without ORDER BY come in any order; tags of utility statements are cut to their first word by pg. */
export function comparable(
  text: string,
  answer: OracleAnswer,
  isOrdered = /order by/i.test(text),
): unknown {
  if (answer.code !== undefined) return { text, code: answer.code };
  const rows = answer.rows.map((row) => JSON.stringify(row));
  const tag = /^(SELECT|INSERT|UPDATE|DELETE|FETCH|MOVE)/.test(answer.tag)
    ? answer.tag
    : answer.tag.split(" ")[0];
  return { text, rows: isOrdered ? rows : rows.sort(), tag };
}
