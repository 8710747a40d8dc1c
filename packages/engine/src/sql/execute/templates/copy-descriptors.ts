import { SqlError, notSupported } from "#base/errors.ts";
import { virtualSchemas } from "#catalog/builtin-objects.ts";
import type { DatabaseContent } from "#catalog/database.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { Pacer } from "#sql/execute/pacer.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import {
  isUnderJob,
  renumberedSchema,
  renumberedSequence,
  renumberedTable,
  renumberedUserType,
  renumberedView,
  type DescriptorRenumbering,
} from "./renumbered-descriptors.ts";
import type { Renumbering } from "./renumbering.ts";

export interface CopiedDescriptors {
  /** Each object is at the same place in both. */
  readonly originals: DatabaseContent;
  readonly copies: DatabaseContent;
  readonly renumber: Renumbering;
}

/** The objects of a template under new oids. 55006 while a job changes one; 0A000 if one needs a temporary object. */
export async function copyDescriptors(
  template: CatalogSnapshot,
  run: StatementRun,
): Promise<CopiedDescriptors> {
  const originals = lastingContent(template);
  const changing = originals.tables.find(isUnderJob);
  if (changing !== undefined) {
    throw new SqlError(
      "object_in_use",
      `source database "${template.database.name}" is being changed by a job`,
      {
        detail: `A schema change of table "${changing.schemaName}.${changing.name}" is not finished.`,
        hint: "SHOW JOBS tells how far it is.",
      },
    );
  }
  const oids = await ownOids(originals, template, run.pacer);
  const first = oids.length === 0 ? 0 : await run.reserveOids(oids.length);
  // Foreign keys are checked in the order of their oids, and rows may be sorted by a regclass, so the order stays.
  const newOids = new Map(oids.sort((a, b) => a - b).map((oid, at) => [oid, first + at]));
  const renumber: Renumbering = (oid) => newOids.get(oid) ?? oid;
  const how = { template, renumber, renumberOwn: renumber };
  return { originals, copies: await renumbered(originals, how, run.pacer), renumber };
}

function lastingContent(template: CatalogSnapshot): DatabaseContent {
  const isLasting = ({ schemaId }: { readonly schemaId: number }) =>
    !isTemporary(template, schemaId);
  return {
    schemas: template.schemas.filter(
      (one) => !virtualSchemas.includes(one) && one.temporaryOn === undefined,
    ),
    types: template.types.filter(isLasting),
    sequences: template.sequences.filter(isLasting),
    tables: template.tables.filter(isLasting),
    views: template.views.filter(isLasting),
  };
}

function isTemporary(template: CatalogSnapshot, schemaId: number | undefined): boolean {
  return schemaId !== undefined && template.findSchemaById(schemaId)?.temporaryOn !== undefined;
}

/** The rules that replace oids also find them, so the two cannot disagree. */
async function ownOids(
  content: DatabaseContent,
  template: CatalogSnapshot,
  pacer: Pacer,
): Promise<number[]> {
  const oids = new Set<number>();
  const renumberOwn: Renumbering = (oid) => {
    oids.add(oid);
    return oid;
  };
  const renumber: Renumbering = (oid) => {
    const needed =
      template.findTypeById(oid) ??
      template.findTableById(oid) ??
      template.findSequenceById(oid) ??
      template.findViewById(oid);
    if (!isTemporary(template, needed?.schemaId)) return oid;
    throw notSupported("a template whose objects depend on temporary ones", {
      detail: `Something depends on "${needed?.name ?? ""}", which is temporary.`,
    });
  };
  await renumbered(content, { template, renumber, renumberOwn }, pacer);
  return [...oids];
}

async function renumbered(
  content: DatabaseContent,
  how: DescriptorRenumbering,
  pacer: Pacer,
): Promise<DatabaseContent> {
  const all = async <Descriptor>(
    descriptors: readonly Descriptor[],
    copy: (descriptor: Descriptor, how: DescriptorRenumbering) => Descriptor,
  ): Promise<readonly Descriptor[]> => {
    const copies: Descriptor[] = [];
    for (const descriptor of descriptors) {
      copies.push(copy(descriptor, how));
      await pacer.pace();
    }
    return copies;
  };
  return {
    schemas: await all(content.schemas, renumberedSchema),
    types: await all(content.types, renumberedUserType),
    sequences: await all(content.sequences, renumberedSequence),
    tables: await all(content.tables, renumberedTable),
    views: await all(content.views, renumberedView),
  };
}
