import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { ViewDescriptor } from "#catalog/view.ts";
import type { DropCatalog } from "#sql/execute/dependencies/drop-options.ts";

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

  putView(view: ViewDescriptor): void {
    this.snapshot = this.snapshot.with(undefined, new Map([[view.id, { kind: "view", view }]]));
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
