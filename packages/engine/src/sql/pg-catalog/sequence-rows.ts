import { databaseName } from "#catalog/builtin-objects.ts";
import type { ColumnDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { formatType } from "#sql/types/type.ts";
import type { NamedRow, RelationRows, RowSource } from "./virtual-relation.ts";

/** Identity columns have sequences of their own, which information_schema does not list. */
export function* sequenceRows({ sequences }: RowSource): Generator<NamedRow> {
  for (const sequence of sequences) {
    if (sequence.ownedBy?.isIdentity === true) continue;
    yield {
      sequence_catalog: databaseName,
      sequence_schema: sequence.schemaName,
      sequence_name: sequence.name,
      data_type: formatType(sequence.typeOid),
      numeric_precision: precisions.get(sequence.typeOid) ?? null,
      numeric_precision_radix: 2,
      numeric_scale: 0,
      start_value: sequence.start,
      minimum_value: sequence.min,
      maximum_value: sequence.max,
      increment: sequence.increment,
      cycle_option: sequence.cycle ? "YES" : "NO",
    };
  }
}

const precisions: ReadonlyMap<number, number> = new Map([
  [oids.int2, 16],
  [oids.int4, 32],
  [oids.int8, 64],
]);

/** What information_schema.columns says of an identity column. */
export function identityFacts(
  snapshot: CatalogSnapshot,
  table: TableDescriptor,
  { id, identity }: ColumnDescriptor,
): NamedRow {
  const sequence = snapshot.identitySequenceOf(table.id, id);
  return {
    is_identity: "YES",
    identity_generation: identity === "always" ? "ALWAYS" : "BY DEFAULT",
    identity_start: sequence?.start ?? null,
    identity_increment: sequence?.increment ?? null,
    identity_maximum: sequence?.max ?? null,
    identity_minimum: sequence?.min ?? null,
    identity_cycle: sequence?.cycle === true ? "YES" : "NO",
  };
}

function* definitionRows({ sequences }: RowSource): Generator<NamedRow> {
  for (const sequence of sequences) {
    yield {
      seqrelid: sequence.id,
      seqtypid: sequence.typeOid,
      seqstart: BigInt(sequence.start),
      seqincrement: BigInt(sequence.increment),
      seqmax: BigInt(sequence.max),
      seqmin: BigInt(sequence.min),
      seqcache: BigInt(sequence.cache),
      seqcycle: sequence.cycle,
    };
  }
}

async function viewRows({ sequences, run }: RowSource): Promise<readonly NamedRow[]> {
  const states = await run.sequences.read(sequences, run);
  return sequences.map((sequence, at) => ({
    schemaname: sequence.schemaName,
    sequencename: sequence.name,
    sequenceowner: sequence.owner,
    data_type: sequence.typeOid,
    start_value: BigInt(sequence.start),
    min_value: BigInt(sequence.min),
    max_value: BigInt(sequence.max),
    increment_by: BigInt(sequence.increment),
    cycle: sequence.cycle,
    cache_size: BigInt(sequence.cache),
    last_value: states[at]?.isCalled === true ? states[at].last : null,
  }));
}

export const sequenceRelationRows: RelationRows = {
  pg_sequence: definitionRows,
  pg_sequences: viewRows,
};
