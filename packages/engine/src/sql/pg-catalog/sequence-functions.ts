import { SqlError } from "#base/errors.ts";
import type { SequenceDescriptor } from "#catalog/sequence.ts";
import { statementContext } from "#sql/execute/statement-context.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Row } from "#sql/types/datum.ts";
import {
  bool,
  int8,
  oid,
  record,
  regclass,
  scalar,
  setReturning,
  text,
} from "#sql/types/define.ts";
import type { EvalContext, SqlFunction } from "#sql/types/function.ts";
import { quoteIdentifier, requireRelation } from "#sql/types/object-names.ts";
import { byExecutor } from "#sql/types/waiting-function.ts";

export const sequenceFunctions: readonly SqlFunction[] = [
  byExecutor("nextval", [regclass], int8),
  byExecutor("currval", [regclass], int8),
  byExecutor("lastval", [], int8),
  byExecutor("setval", [regclass, int8], int8),
  byExecutor("setval", [regclass, int8, bool], int8),
  byExecutor("pg_sequence_last_value", [regclass], int8),
  scalar("pg_get_serial_sequence", [text, text], text, serialSequence, { volatility: "stable" }),
  {
    ...setReturning("pg_sequence_parameters", [oid], record, sequenceParameters, {
      volatility: "stable",
      columns: [
        { name: "start_value", typeOid: oids.int8 },
        { name: "minimum_value", typeOid: oids.int8 },
        { name: "maximum_value", typeOid: oids.int8 },
        { name: "increment", typeOid: oids.int8 },
        { name: "cycle_option", typeOid: oids.bool },
        { name: "cache_size", typeOid: oids.int8 },
        { name: "data_type", typeOid: oids.oid },
      ],
    }),
    sinceClusterVersion: 10,
  },
];

function sequenceParameters(id: number, context: EvalContext): readonly Row[] {
  const relation = statementContext(context).snapshot.findRelationById(id);
  if (relation?.kind !== "sequence") {
    throw new SqlError("wrong_object_type", `relation with OID ${id} is not a sequence`);
  }
  const { start, min, max, increment, cycle, cache, typeOid } = relation.sequence;
  return [[...[start, min, max, increment].map(BigInt), cycle, BigInt(cache), typeOid]];
}

/** The sequence that goes with a column: its table as in a statement, its own name as it is stored. */
function serialSequence(
  tableName: string,
  columnName: string,
  context: EvalContext,
): string | null {
  const { snapshot } = statementContext(context);
  const relation = snapshot.findRelationById(requireRelation(tableName, context.catalog));
  if (relation === undefined) {
    throw new SqlError("undefined_table", `relation "${tableName}" does not exist`);
  }
  if (relation.kind === "sequence" || relation.kind === "composite") return null;
  const { id, name, columns } = relation.kind === "view" ? relation.view : relation.table;
  if (!columns.some((one) => one.name === columnName && !("hidden" in one && one.hidden))) {
    throw new SqlError(
      "undefined_column",
      `column "${columnName}" of relation "${name}" does not exist`,
    );
  }
  const owner = snapshot.findTableById(id)?.columns.find((one) => one.name === columnName);
  const [sequence] = owner === undefined ? [] : snapshot.sequencesOf(id, owner.id);
  return sequence === undefined ? null : qualified(sequence);
}

function qualified({ schemaName, name }: SequenceDescriptor): string {
  return `${quoteIdentifier(schemaName)}.${quoteIdentifier(name)}`;
}
