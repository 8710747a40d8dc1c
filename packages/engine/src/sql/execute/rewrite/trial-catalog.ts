import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { DropCatalog } from "#sql/execute/drop-options.ts";

/** Takes changes and writes nothing, so that each action of a job is planned on what the ones before it will leave. */
export class TrialCatalog implements DropCatalog {
  snapshot: CatalogSnapshot;

  constructor(snapshot: CatalogSnapshot) {
    this.snapshot = snapshot;
  }

  putTable(table: TableDescriptor): TableDescriptor {
    this.snapshot = this.snapshot.with(undefined, new Map([[table.id, { kind: "table", table }]]));
    return table;
  }

  removeTable({ id }: TableDescriptor): void {
    this.#remove(id);
  }

  removeView({ id }: { readonly id: number }): void {
    this.#remove(id);
  }

  removeSequence({ id }: { readonly id: number }): void {
    this.#remove(id);
  }

  #remove(id: number): void {
    this.snapshot = this.snapshot.with(undefined, new Map([[id, undefined]]));
  }
}
