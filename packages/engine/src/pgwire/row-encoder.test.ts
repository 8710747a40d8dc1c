import { expect, test, vi } from "vitest";
import { arrayOf } from "#sql/types/array-text.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { Jsonb, SqlArray } from "#sql/types/datum.ts";
import { defaultFormatSettings, emptyCatalogLookup } from "#sql/types/format-settings.ts";
import { getType } from "#sql/types/type.ts";
import { MessageWriter } from "./message-writer.ts";
import { RowEncoder } from "./row-encoder.ts";

test.each([0, 1] as const)(
  "a row whose values take long is prepared in steps, and is the same as without, in format %i",
  (format) => {
    const columns = [oids.int4, oids.jsonb, oids.int4Array, oids.int4Array].map((oid) => ({
      name: "c",
      type: getType(oid),
      typmod: -1,
      tableId: 0,
      attributeNumber: 0,
    }));
    const context = {
      format: defaultFormatSettings,
      transactionTimestamp: 0n,
      catalog: emptyCatalogLookup,
    };
    const encoder = new RowEncoder(columns, [format, format, 0, format], context);
    const rowOf = (length: number) => {
      const numbers = Array.from({ length }, (_, at) => at);
      const list = arrayOf(oids.int4, numbers);
      return [length, new Jsonb(numbers.map(String)), list, list];
    };
    const written = (row: ReturnType<typeof rowOf>): string => {
      const writer = new MessageWriter();
      encoder.write(writer, row);
      return Buffer.from(writer.take()).toString("latin1");
    };
    expect(encoder.prepare(rowOf(1_000))).toBeUndefined();

    const large = rowOf(50_000);
    const plain = written(large);
    const steps = encoder.prepare(large);
    expect([...(steps ?? [])].length).toBeGreaterThan(90);
    // What is sent has been made beforehand.
    const items = vi.spyOn(SqlArray.prototype, "items", "get");
    expect(written(large)).toBe(plain);
    expect(items).not.toHaveBeenCalled();
    items.mockRestore();
    // A row that was prepared and never written says nothing of the next.
    Array.from(encoder.prepare(large) ?? []);
    expect(written(rowOf(3))).toContain('["0", "1", "2"]');
  },
);
