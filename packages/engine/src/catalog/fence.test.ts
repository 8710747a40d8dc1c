import * as fc from "fast-check";
import { expect, test } from "vitest";
import { changeColumn, withoutColumn } from "./changed-table.ts";
import type { ColumnDescriptor, TableDescriptor } from "./descriptor.ts";
import { fencesFor, outdatedWriters } from "./fence.ts";
import { decodeTable, encodeRecord, fenceKey } from "./record.ts";

function column(id: number): ColumnDescriptor {
  const absent = { defaultSql: undefined, missingValue: undefined, comment: undefined };
  const type = { oid: 23, typmod: -1 };
  return { id, name: `c${id}`, type, notNull: id % 2 === 1, hidden: false, ...absent };
}

const first: TableDescriptor = {
  id: 20_000,
  schemaId: 2_200,
  schemaName: "public",
  name: "t",
  version: 5,
  owner: "owner",
  columns: [1, 2, 3, 4, 5].map(column),
  nextColumnId: 6,
  primaryIndex: {
    id: 1,
    oid: 20_001,
    constraintOid: 20_002,
    name: "t_pkey",
    unique: true,
    columnIds: [1],
    isConstraint: true,
    isPrimary: true,
  },
  secondaryIndexes: [],
  nextIndexId: 2,
  checks: [],
  comment: undefined,
};

type Step = (table: TableDescriptor, columnId: number) => TableDescriptor;

const steps = {
  add: (table) => ({
    ...table,
    columns: [...table.columns, column(table.nextColumnId)],
    nextColumnId: table.nextColumnId + 1,
  }),
  drop: withoutColumn,
  comment: (table, id) => changeColumn(table, id, { comment: "text" }),
  allowNulls: (table, id) => changeColumn(table, id, { notNull: false }),
  checkNulls: (table, id) => changeColumn(table, id, { notNull: true, isCheckingNulls: true }),
  refuseNulls: (table, id) =>
    changeColumn(table, id, { notNull: true, isCheckingNulls: undefined }),
  check(table, id) {
    const oid = 30_000 + table.version;
    const check = { oid, name: `k${oid}`, conditionSql: "true", columnIds: [id] };
    return { ...table, checks: [...table.checks, { ...check, isChecking: true }] };
  },
} satisfies Record<string, Step>;

function fencesOfSteps(
  chosen: readonly (readonly [Step, number])[],
  seen = (table: TableDescriptor): TableDescriptor => table,
): readonly Uint8Array[] {
  let table = first;
  const changes = chosen.map(([step, id]) => {
    const before = table;
    table = { ...step(before, id), version: before.version + 1 };
    const outdates = outdatedWriters(seen(before), seen(table));
    return { kind: "table", id: table.id, before, after: table, outdates } as const;
  });
  return fencesFor(changes, undefined);
}

test("a harmful change among harmless ones sets a fence", () => {
  const harmless = [[steps.add, 0] as const, [steps.comment, 2] as const];
  expect(fencesOfSteps(harmless)).toEqual([]);
  expect(fencesOfSteps([...harmless, [steps.refuseNulls, 4], [steps.comment, 3]])).toEqual([
    fenceKey(first.id, first.version),
  ]);
});

test("versions that share their parts get the fences of versions that share nothing", async () => {
  const step = fc.tuple(fc.constantFrom(...Object.values(steps)), fc.integer({ min: 2, max: 6 }));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 4 }), (chosen) => {
      expect(fencesOfSteps(chosen)).toEqual(fencesOfSteps(chosen, structuredClone));
    }),
    { numRuns: 500 },
  );
});

test("a record that is read has the members that JSON leaves out, and is written as it was", () => {
  const record = encodeRecord(steps.comment(first, 2));
  expect(decodeTable(record)).toStrictEqual(steps.comment(first, 2));
  expect(encodeRecord(decodeTable(record))).toEqual(record);
});
