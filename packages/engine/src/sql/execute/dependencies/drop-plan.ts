import { SqlError } from "#base/errors.ts";
import type { Steps } from "#base/steps.ts";
import { createdExtensions } from "#catalog/extension.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { needsKey, withoutKey } from "#sql/bind/views/needs-key.ts";
import { bindCatalogOf } from "#sql/execute/bind-catalog-of.ts";
import { statementContext } from "#sql/execute/statement-context.ts";
import { queryOf, queryOwners } from "#sql/execute/views/query-owners.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { DependencyGraph } from "./dependency-graph.ts";
import { needing, type Dependency } from "./dependency.ts";
import type { DropOptions } from "./drop-options.ts";
import { fieldReaders } from "./field-readers.ts";
import { extensionName, isWhole, keyOf, relationObject, shownObject } from "./schema-object.ts";
import type { SchemaObject } from "./schema-object.ts";

interface Visit {
  readonly object: SchemaObject;
  /** What it was first reached from. Undefined: it needs no CASCADE, because it is a target or goes along by itself. */
  reason: { readonly needed: SchemaObject; readonly member: string | undefined } | undefined;
}

/**
 * All that goes when some objects are dropped. Nothing that stays needs anything that goes.
 *
 * It follows dependencies depth first and the newest object first, which gives messages the order that they have in PostgreSQL.
 */
export class DropPlan {
  readonly #snapshot: CatalogSnapshot;
  readonly #context: EvalContext;
  readonly #targets: readonly SchemaObject[];
  readonly #graph: DependencyGraph;
  readonly #visits = new Map<string, Visit>();
  readonly #finished: Visit[] = [];
  /** Of the descriptors that go as a whole. */
  readonly #wholeIds = new Set<number>();

  /** A step is one object. */
  static *of(
    snapshot: CatalogSnapshot,
    context: EvalContext,
    targets: readonly SchemaObject[],
  ): Steps<DropPlan> {
    const plan = new DropPlan(snapshot, context, targets);
    yield* plan.#graph.prepare();
    for (const target of targets) yield* plan.#visit(target, undefined);
    return plan;
  }

  private constructor(
    snapshot: CatalogSnapshot,
    context: EvalContext,
    targets: readonly SchemaObject[],
  ) {
    this.#snapshot = snapshot;
    this.#context = context;
    this.#targets = targets;
    this.#graph = new DependencyGraph(snapshot);
  }

  /** Each comes before what it needs. The parts of a descriptor that goes as a whole are left out. */
  get objects(): readonly SchemaObject[] {
    return this.#listed().map(({ object }) => object);
  }

  /** Those of them that go only with CASCADE. */
  get dependents(): readonly SchemaObject[] {
    return this.#listed().flatMap(({ object, reason }) => (reason === undefined ? [] : [object]));
  }

  /** Tells the client of the dependents: by a notice with CASCADE, and by 2BP01 without. */
  announce(cascade: boolean, notice: DropOptions["notice"]): void {
    const shown = (object: SchemaObject): string =>
      shownObject(object, this.#snapshot, this.#context.catalog);
    const lines = this.#listed()
      .toReversed()
      .flatMap(({ object, reason }) => {
        if (reason === undefined) return [];
        if (cascade) return [`drop cascades to ${shown(object)}`];
        return [`${shown(object)} depends on ${reason.member ?? shown(reason.needed)}`];
      });
    if (lines.length === 0) return;
    const detail = lines.join("\n");
    if (!cascade) {
      const [only] = this.#targets.length === 1 ? this.#targets : [];
      throw new SqlError(
        "dependent_objects_still_exist",
        only === undefined
          ? "cannot drop desired object(s) because other objects depend on them"
          : `cannot drop ${shown(only)} because other objects depend on it`,
        { detail, hint: "Use DROP ... CASCADE to drop the dependent objects too." },
      );
    }
    if (lines.length === 1) notice(detail);
    else notice(`drop cascades to ${lines.length} other objects`, undefined, detail);
  }

  #listed(): readonly Visit[] {
    return this.#finished.filter(
      ({ object }) => isWhole(object, this.#snapshot) || !this.#wholeIds.has(object.ownerId),
    );
  }

  *#visit(object: SchemaObject, reason: Visit["reason"]): Steps<void> {
    const key = keyOf(object);
    const known = this.#visits.get(key);
    if (known !== undefined) {
      if (reason === undefined) known.reason = undefined;
      return;
    }
    yield;
    const visit = { object, reason };
    this.#visits.set(key, visit);
    if (isWhole(object, this.#snapshot)) this.#wholeIds.add(object.ownerId);
    const dependencies = [
      ...this.#graph.on(object),
      ...this.#groupingBy(object),
      ...this.#readingField(object),
    ];
    dependencies.sort((one, other) => this.#birth(other.dependent) - this.#birth(one.dependent));
    for (const { dependent, member, isAutomatic } of dependencies) {
      yield* this.#visit(dependent, isAutomatic ? undefined : { needed: object, member });
    }
    this.#finished.push(visit);
  }

  /** Stands for the oid that the object would have in PostgreSQL: it is higher for what was made later. */
  #birth(object: SchemaObject): number {
    const { kind, ownerId, id } = object;
    if (kind === "index" || kind === "constraint") return id;
    if (kind === "extension") {
      const all = createdExtensions(this.#snapshot).map(({ extension }) => extension);
      return all.find(({ name }) => name === extensionName(object))?.oid ?? 0;
    }
    // Expressions of columns are made right after their table, and the sequences of columns right before it.
    const columns = kind === "column" ? this.#snapshot.findTableById(ownerId)?.columns : undefined;
    const isGenerated = columns?.find((one) => one.id === id)?.generated !== undefined;
    if (kind === "default" || isGenerated) return ownerId + 1 - 1 / (id + 1);
    const tableId = this.#snapshot.findSequenceById(ownerId)?.ownedBy?.tableId;
    return tableId === undefined ? ownerId : tableId - 1 / id;
  }

  #readingField(needed: SchemaObject): readonly Dependency[] {
    if (needed.kind !== "column" || this.#wholeIds.has(needed.ownerId)) return [];
    const readers = fieldReaders(this.#snapshot, this.#context, needed);
    return readers.flatMap((reader) => needing(reader, [{ needed }]));
  }

  /** Views that group by a primary key and read other columns. Only binding them tells. */
  #groupingBy(needed: SchemaObject): readonly Dependency[] {
    // A key that is no target goes with one of its columns, which such a view mentions.
    if (needed.kind !== "constraint" || !this.#targets.includes(needed)) return [];
    const table = this.#snapshot.findTableById(needed.ownerId);
    if (table?.primaryIndex.constraintOid !== needed.id) return [];
    const present = bindCatalogOf(statementContext(this.#context));
    const without = { ...present, snapshot: withoutKey(this.#snapshot, table) };
    return queryOwners(this.#snapshot).flatMap((owner) => {
      const query = queryOf(owner);
      const reads = query.reads.some(({ relationId }) => relationId === table.id);
      if (!reads || !needsKey(without, query)) return [];
      return needing(relationObject(owner.view.id), [{ needed }]);
    });
  }
}
