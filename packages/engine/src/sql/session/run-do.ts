import { assert, unreachable } from "#base/assert.ts";
import { isSqlError, notSupported, SqlError, sqlStates, type SqlCondition } from "#base/errors.ts";
import { intoOf } from "#sql/bind/create-table-as.ts";
import { statementName } from "#sql/bind/statement-name.ts";
import type { BoundStatement } from "#sql/bind/statement.ts";
import { withTypeNames } from "#sql/bind/type-names-in-error.ts";
import type { Pacer } from "#sql/execute/pacer.ts";
import type { CodeBlock, CodeStep, CodeText, RaiseStep } from "#sql/parse/code-block.ts";
import type { ParsedStatement } from "#sql/parse/parser.ts";
import type { Row } from "#sql/types/datum.ts";
import { quoteLiteral } from "#sql/types/object-names.ts";
import type { Invocation } from "./invocation.ts";
import { notify } from "./notices.ts";
import { nodeKind, planStatement, takesSnapshot } from "./plan-statement.ts";
import type { Notice, ResultSink } from "./protocol.ts";
import { runQuery } from "./run-query.ts";
import { rollBackTo, takeSavepoint } from "./savepoints.ts";
import { planToRun } from "./schema-targets.ts";
import type { SessionState } from "./session-state.ts";
import { SilentSink } from "./temporary/silent-sink.ts";

type RunUtility = (bound: BoundStatement, invocation: Invocation) => Promise<unknown>;

/** They would end the block's transaction, talk to the client, or have no end. */
const refusedKinds: ReadonlySet<string> = new Set([
  "TransactionStmt",
  "CopyStmt",
  "DoStmt",
  "DiscardStmt",
  "CreatedbStmt",
  "DropdbStmt",
]);

/** After these the transaction has to begin anew, or its client wants it to end. No handler gets them. */
const uncaughtClasses: ReadonlySet<string> = new Set(["08", "40", "57", "XX"]);

const severities = {
  debug: "DEBUG",
  log: "LOG",
  info: "INFO",
  notice: "NOTICE",
  warning: "WARNING",
} as const;

/** Runs the statements of a DO block in the session's transaction, like those of a text of several. */
export async function runDo(
  state: SessionState,
  block: CodeBlock,
  { sink, runUtility }: { readonly sink: ResultSink; readonly runUtility: RunUtility },
): Promise<string> {
  const transaction = state.requireTransaction();
  transaction.isTextBlock = true;
  transaction.hasRun = "queries";
  await new BlockRun(state, sink, runUtility).block(block, undefined);
  return "DO";
}

/** Keeps the first row, and passes notices on. */
class InnerSink extends SilentSink {
  first: Row | undefined;
  readonly #client: ResultSink;

  constructor(client: ResultSink) {
    super();
    this.#client = client;
  }

  override row(row: Row): boolean {
    this.first ??= [...row];
    return true;
  }

  override notice(notice: Notice): void {
    this.#client.notice(notice);
  }
}

/** `caught` is the error of the innermost handler. Steps resolve to false after RETURN. */
class BlockRun {
  readonly #state: SessionState;
  readonly #sink: ResultSink;
  readonly #runUtility: RunUtility;
  readonly #pacer: Pacer;

  constructor(state: SessionState, sink: ResultSink, runUtility: RunUtility) {
    this.#state = state;
    this.#sink = sink;
    this.#runUtility = runUtility;
    this.#pacer = state.newPacer();
  }

  async block({ steps, handlers }: CodeBlock, caught: SqlError | undefined): Promise<boolean> {
    if (handlers.length === 0) return this.#steps(steps, caught);
    const state = this.#state;
    const savepoint = takeSavepoint(state, "");
    try {
      return await this.#steps(steps, caught);
    } catch (thrown) {
      const error = withTypeNames(thrown, state.inputContext);
      if (!isSqlError(error) || uncaughtClasses.has(error.code.slice(0, 2))) throw error;
      const handler = handlers.find(({ conditions }) =>
        conditions.some((one) => names(one, error)),
      );
      if (handler === undefined) throw error;
      await rollBackTo(state, savepoint);
      return this.#steps(handler.steps, error);
    }
  }

  async #steps(steps: readonly CodeStep[], caught: SqlError | undefined): Promise<boolean> {
    for (const step of steps) if (!(await this.#step(step, caught))) return false;
    return true;
  }

  async #step(step: CodeStep, caught: SqlError | undefined): Promise<boolean> {
    switch (step.kind) {
      case "block":
        return this.block(step.block, caught);
      case "if":
        for (const { condition, steps } of step.branches) {
          const [holds] = await this.#select(`(${written(condition, caught)})::boolean`);
          if (holds === true) return this.#steps(steps, caught);
        }
        return this.#steps(step.otherwise, caught);
      case "sql":
        await this.#run(written(step.text, caught), { mayReturn: false });
        return true;
      case "perform":
        await this.#select(written(step.text, caught));
        return true;
      case "execute": {
        const text = await this.#text(step.text, caught);
        if (text === undefined) {
          throw new SqlError("null_value_not_allowed", "query string argument of EXECUTE is null");
        }
        await this.#run(text, { mayReturn: true });
        return true;
      }
      case "raise":
        await this.#raise(step, caught);
        return true;
      case "return":
        return false;
      default:
        return unreachable(step);
    }
  }

  async #raise(
    { level, message, options }: RaiseStep,
    caught: SqlError | undefined,
  ): Promise<void> {
    if (message.length === 0 && options.size === 0) {
      throw caught ?? new SqlError("syntax_error", "RAISE without parameters outside of a handler");
    }
    const values: (string | undefined)[] = [];
    for (const part of message) values.push(await this.#text(part, caught));
    const given = new Map<string, string | undefined>();
    for (const [name, value] of options) given.set(name, await this.#text(value, caught));
    const usual = level === "warning" ? "warning" : "successful_completion";
    const condition = conditionOf(
      given.get("errcode") ?? (level === "exception" ? "raise_exception" : usual),
    );
    const [format, ...others] = values;
    const text = format === undefined ? given.get("message") : formatted(format, others);
    const fields = { detail: given.get("detail"), hint: given.get("hint") };
    const error = new SqlError(condition, text ?? sqlStates[condition].code, fields);
    if (level === "exception") throw error;
    notify(this.#state, this.#sink, { severity: severities[level], error });
  }

  /** As its type writes it, which a cast does not do for all. Undefined: null. */
  async #text(expression: CodeText, caught: SqlError | undefined): Promise<string | undefined> {
    const value = `(SELECT ${written(expression, caught)}) AS one (value)`;
    const [text] = await this.#select(`concat(value) FROM ${value} WHERE num_nulls(value) = 0`);
    return typeof text === "string" ? text : undefined;
  }

  async #select(list: string): Promise<Row> {
    return (await this.#run(`SELECT ${list}`, { mayReturn: true })) ?? [];
  }

  /** Returns the first row. */
  async #run(text: string, options: { readonly mayReturn: boolean }): Promise<Row | undefined> {
    const sink = new InnerSink(this.#sink);
    try {
      for (const parsed of await this.#state.parse(text)) {
        await this.#pacer.pace();
        await this.#runParsed(parsed, sink, options.mayReturn);
      }
      return sink.first;
    } catch (error) {
      if (!isSqlError(error) || error.fields.position === undefined) throw error;
      // It is no place in the text that the client has sent.
      const fields = { ...error.fields, position: undefined, where: `SQL statement "${text}"` };
      throw new SqlError(error.condition, error.message, fields);
    }
  }

  async #runParsed(parsed: ParsedStatement, sink: ResultSink, mayReturn: boolean): Promise<void> {
    const state = this.#state;
    const { node } = parsed;
    if (refusedKinds.has(nodeKind(parsed))) {
      const name = "TransactionStmt" in node ? "transaction control" : statementName(node);
      throw notSupported(`${name} in DO`);
    }
    if ("SelectStmt" in node && intoOf(node.SelectStmt) !== undefined) {
      throw notSupported("SELECT INTO in DO");
    }
    if (takesSnapshot(parsed)) await state.beginStatement();
    const planned = await planToRun(state, parsed, [], false);
    const { columns, parameterTypeOids } = planned.kind === "query" ? planned.query : planned.bound;
    if (parameterTypeOids.length > 0) {
      throw new SqlError("undefined_parameter", "there is no parameter $1");
    }
    if (columns !== undefined && !mayReturn) {
      throw new SqlError("syntax_error", "query has no destination for result data", {
        hint: "If you want to discard the results of a SELECT, use PERFORM instead.",
      });
    }
    const invocation = {
      parameters: [],
      sink,
      describes: false,
      mayInsertBlind: false,
      isAlone: false,
    };
    if (planned.kind === "utility") {
      await this.#runUtility(planned.bound, invocation);
      return;
    }
    await runQuery(state, planned.query, invocation, async () => {
      const again = await planStatement(state, parsed, []);
      assert(again.kind === "query", "a query became another statement");
      return again.query;
    });
  }
}

function written(text: CodeText, caught: SqlError | undefined): string {
  const valueOf = (variable: string): string =>
    `(${quoteLiteral((variable === "sqlerrm" ? caught?.message : caught?.code) ?? "")}::text)`;
  return text.map((part) => (typeof part === "string" ? part : valueOf(part.variable))).join("");
}

/** A code that ends with three zeros stands for its whole class. */
function names(condition: string, error: SqlError): boolean {
  const code = isCondition(condition) ? sqlStates[condition].code : condition;
  const isOfClass = code.endsWith("000") && error.code.startsWith(code.slice(0, 2));
  return condition === "others" || code === error.code || isOfClass;
}

function isCondition(name: string): name is SqlCondition {
  return Object.hasOwn(sqlStates, name);
}

function conditionOf(given: string): SqlCondition {
  const found = Object.keys(sqlStates)
    .filter(isCondition)
    .find((name) => name === given || sqlStates[name].code === given);
  if (found === undefined) throw notSupported(`RAISE with the SQLSTATE "${given}"`);
  return found;
}

function formatted(format: string, values: readonly (string | undefined)[]): string {
  let count = 0;
  const text = format.replaceAll(/%%?/g, (sign) =>
    sign === "%%" ? "%" : (values[count++] ?? "<NULL>"),
  );
  if (count === values.length) return text;
  const problem = count < values.length ? "many" : "few";
  throw new SqlError("syntax_error", `too ${problem} parameters specified for RAISE`);
}
