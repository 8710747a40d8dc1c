import { isSqlError, SqlError } from "#base/errors.ts";
import type { Steps } from "#base/steps.ts";
import { inSteps } from "#sql/execute/pacer.ts";
import { inUtf8, parseBinary } from "#sql/types/binary-format.ts";
import type { ClientEncoding } from "#sql/types/client-encoding.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import { mayBeLongInput, parseBinaryInSteps, parseTextInSteps } from "#sql/types/long-input.ts";
import { parseText } from "#sql/types/text-format.ts";
import { hasLabels, isCatalogName } from "#sql/types/type.ts";
import { decodeText } from "#sql/types/utf8.ts";
import type { PreparedStatement } from "./prepared-statement.ts";
import type { BindRequest } from "./protocol.ts";
import type { SessionState } from "./session-state.ts";

/** Values read in one go. */
const stepValues = 1_024;

/** How the client writes its values. */
export interface ParameterContext {
  readonly inputContext: InputContext;
  readonly settings: { readonly clientEncoding: ClientEncoding | undefined };
}

/** Whether reading the values takes long enough that others should have their turn meanwhile. */
export function hasLongParameters(
  { parameterTypeOids }: PreparedStatement,
  { parameters }: BindRequest,
): boolean {
  return (
    parameters.length > stepValues ||
    parameterTypeOids.some((oid, at) => mayBeLongInput(oid, parameters.at(at)?.length ?? 0))
  );
}

/** Reads the values of a Bind message. 08P01 when their number is not the statement's. */
export function readParameters(
  statement: PreparedStatement,
  request: BindRequest,
  context: ParameterContext,
): Row {
  const { parameters, parameterFormats } = request;
  requireCount(statement, request);
  return statement.parameterTypeOids.map((typeOid, at) => {
    const bytes = parameters.at(at) ?? null;
    if (bytes === null) return null;
    try {
      return (parameterFormats[at] === 1 ? readBinary : readText)(typeOid, bytes, context);
    } catch (error) {
      throw inParameter(error, request, at);
    }
  });
}

/** A label or a table that is missing here may have been added elsewhere since this node last looked. */
export function mayLackNames({ parameterTypeOids }: PreparedStatement, error: unknown): boolean {
  return isSqlError(error) && parameterTypeOids.some((oid) => hasLabels(oid) || isCatalogName(oid));
}

/** Others have their turn while the values are read, and a missing name is looked up in a newer catalog. */
export async function readParametersSlowly(
  statement: PreparedStatement,
  request: BindRequest,
  state: SessionState,
): Promise<Row> {
  const read = () => inSteps(readParametersInSteps(statement, request, state), state.newPacer());
  try {
    return await read();
  } catch (error) {
    if (!mayLackNames(statement, error)) throw error;
  }
  const hadTransaction = state.transaction !== undefined;
  await state.beginStatement();
  const { catalog } = state.requireTransaction();
  if (!catalog.isVerified) await catalog.reload();
  if (!hadTransaction) state.dropUnusedTransaction();
  return read();
}

function* readParametersInSteps(
  statement: PreparedStatement,
  request: BindRequest,
  context: ParameterContext,
): Steps<Row> {
  requireCount(statement, request);
  const values: Datum[] = [];
  for (const [at, typeOid] of statement.parameterTypeOids.entries()) {
    if (at % stepValues === stepValues - 1) yield;
    const bytes = request.parameters.at(at) ?? null;
    const isBinary = request.parameterFormats[at] === 1;
    try {
      if (bytes === null) values.push(null);
      else if (mayBeLongInput(typeOid, bytes.length)) {
        const read = isBinary ? readBinaryInSteps : readTextInSteps;
        values.push(yield* read(typeOid, bytes, context));
      } else values.push((isBinary ? readBinary : readText)(typeOid, bytes, context));
    } catch (error) {
      throw inParameter(error, request, at);
    }
  }
  return values;
}

function* readTextInSteps(
  typeOid: number,
  bytes: Uint8Array,
  context: ParameterContext,
): Steps<Datum> {
  const text = textOf(bytes, context);
  return mayBeLongInput(typeOid, text.length)
    ? yield* parseTextInSteps(typeOid, text, context.inputContext)
    : parseText(typeOid, -1, text, context.inputContext);
}

function* readBinaryInSteps(
  typeOid: number,
  bytes: Uint8Array,
  context: ParameterContext,
): Steps<Datum> {
  const { inputContext, settings } = context;
  return yield* parseBinaryInSteps(
    typeOid,
    inUtf8(typeOid, bytes, settings.clientEncoding, inputContext),
    inputContext,
  );
}

/** Says in the error's context which parameter it was. As in PostgreSQL, dots stand for a text, which may be a secret. */
function inParameter(error: unknown, request: BindRequest, at: number): unknown {
  if (!isSqlError(error)) return error;
  const portal = request.portal === "" ? "unnamed portal" : `portal "${request.portal}"`;
  const isText =
    request.parameterFormats[at] !== 1 && error.condition !== "character_not_in_repertoire";
  const dots = request.parameters.at(at)?.length === 0 ? "" : "...";
  return error.within(`${portal} parameter $${at + 1}${isText ? ` = '${dots}'` : ""}`);
}

function readBinary(typeOid: number, bytes: Uint8Array, context: ParameterContext): Datum {
  const { inputContext, settings } = context;
  return parseBinary(
    typeOid,
    -1,
    inUtf8(typeOid, bytes, settings.clientEncoding, inputContext),
    inputContext,
  );
}

function readText(typeOid: number, bytes: Uint8Array, context: ParameterContext): Datum {
  return parseText(typeOid, -1, textOf(bytes, context), context.inputContext);
}

function textOf(bytes: Uint8Array, { settings }: ParameterContext): string {
  const { clientEncoding: encoding } = settings;
  return encoding === undefined ? decodeText(bytes) : encoding.decode(bytes);
}

function requireCount(statement: PreparedStatement, request: BindRequest): void {
  const typeOids = statement.parameterTypeOids;
  if (request.parameters.length !== typeOids.length) {
    throw new SqlError(
      "protocol_violation",
      `bind message supplies ${request.parameters.length} parameters, but prepared statement "${statement.name}" requires ${typeOids.length}`,
    );
  }
}
