import { layoutKeeper } from "#base/layout-keeper.ts";
import { allSteps, type Steps } from "#base/steps.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { Node, SelectStmt } from "#sql/parse/ast.ts";
import type { SourceText } from "#sql/parse/source-text.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import type { BindCatalog } from "./bind-catalog.ts";
import type { CteFrame } from "./cte-frame.ts";
import type { CursorQuery } from "./cursor-keys.ts";
import { Expansion, nodesOfQuery } from "./expansion.ts";
import type { KeptExpressions } from "./kept-expressions.ts";
import type { LockingClause } from "./locking.ts";
import { ParameterTypes } from "./parameter-types.ts";
import type { Expression } from "./expression.ts";
import type { QueryPlan } from "./query-plan.ts";
import type { BindContext } from "./bind-context.ts";
import type { Scope, ScopeRelation } from "./scope.ts";
import type { BoundStatement } from "./statement.ts";
import type { QueryNotes } from "./views/query-notes.ts";
import type { StoredNames } from "./views/stored-names.ts";
import { wholeRowNames, type RowNames } from "./whole-row-names.ts";
import { LongWork } from "./long-work.ts";

/** How a query inside a statement is bound. */
export interface QueryRequest {
  /** Scope of the expression or FROM clause that the query stands in; undefined at the top. */
  readonly parent: Scope | undefined;
  /** WITH queries in sight; those of the parent unless given. */
  readonly ctes?: CteFrame | undefined;
  /** Leave literals of unknown type in the target list as they are (INSERT … SELECT). */
  readonly keepUnknown?: boolean;
  /** The statement's own query, where INTO may stand. */
  readonly isTop?: boolean;
  /** Row locks that the query around this one asks of everything in it. */
  readonly locking?: readonly LockingClause[] | undefined;
  /** Relations beside the query that it may not read, for better messages. */
  readonly unreachable?: readonly ScopeRelation[] | undefined;
}

/** A query to be bound once its WITH clause is known. */
export interface QueryLevel {
  readonly environment: Environment;
  readonly request: QueryRequest;
}

export interface Modification {
  readonly plan: QueryPlan;
  readonly command: "INSERT" | "UPDATE" | "DELETE";
  readonly returnsRows: boolean;
}

/**
 * Expressions hold queries, queries hold expressions and, in WITH, modifications, which hold
 * both. Each reaches the others through these.
 */
export interface Binders {
  readonly expression: (context: BindContext, node: Node) => Expression;
  readonly query: (
    environment: Environment,
    select: SelectStmt,
    request: QueryRequest,
  ) => QueryPlan;
  readonly modification: (
    environment: Environment,
    node: Node,
    request: QueryRequest,
  ) => Modification;
}

const keepLayout = layoutKeeper();

/** What is shared by everything bound for one statement. */
export class Environment {
  readonly catalog: BindCatalog;
  readonly source: SourceText;
  readonly parameters: ParameterTypes;
  readonly longWork: LongWork;
  readonly expansion: Expansion;
  /** What literals are read under. */
  readonly literals: InputContext;
  readonly tables: Set<TableDescriptor> = new Set();
  /** Set when a literal was read whose meaning changes with time. */
  hasTimeDependentLiteral = false;
  /** Set when the statement turns names of schemas and tables into oids, or back, wherever it does so. */
  readsNames = false;
  versionNeed: BoundStatement["versionNeed"];
  warnings: Set<string> | undefined;
  /** Set when the statement names values of an enum or fields of a composite type, or casts from or to one. */
  readsLabels = false;
  /** The first row lock that was asked for, as `FOR UPDATE`. */
  lockingPhrase: string | undefined;
  cursorQuery: CursorQuery | undefined;
  /** Set while the query of a view is bound to be written down. */
  readonly notes: QueryNotes | undefined;
  /** Set while the query of a view is bound from its stored text. */
  readonly storedNames: StoredNames | undefined;
  /** The statement or view that reads the view whose query this is, and so on outwards. */
  readonly reader: { readonly environment: Environment; readonly viewId: number } | undefined;
  readonly #statement: Node | undefined;
  #wholeRowNames: RowNames | undefined;
  #nextCteId = 1;
  readonly #binders: Binders;

  constructor(options: {
    readonly catalog: BindCatalog;
    readonly source: SourceText;
    readonly parameterTypeOids: readonly number[];
    readonly binders: Binders;
    /** All of the statement; absent for expressions by themselves, which have no FROM. */
    readonly statement?: Node;
    readonly literals?: InputContext;
    /** Absent: what takes long is done in one go. */
    readonly longWork?: LongWork | undefined;
    readonly notes?: QueryNotes | undefined;
    readonly storedNames?: StoredNames;
    readonly reader?: Environment["reader"];
  }) {
    this.catalog = options.catalog;
    this.source = options.source;
    this.literals = options.literals ?? options.catalog.evalContext;
    this.parameters = new ParameterTypes(options.parameterTypeOids);
    this.longWork = options.longWork ?? new LongWork({ steps: Infinity });
    this.#binders = options.binders;
    this.#statement = options.statement;
    this.notes = options.notes;
    this.storedNames = options.storedNames;
    this.reader = options.reader;
    const length = options.source.writtenLength;
    this.expansion = options.reader?.environment.expansion ?? new Expansion(length);
    if (options.reader !== undefined) {
      this.tables = options.reader.environment.tables;
      this.expansion.noteView(options.reader.viewId, length);
    }
    keepLayout(this);
  }

  /** For a stored expression under the same catalog. */
  forStored(source: SourceText, longWork?: LongWork): Environment {
    return new Environment({
      catalog: this.catalog,
      source,
      parameterTypeOids: [],
      literals: this.#storedLiterals(),
      binders: this.#binders,
      longWork,
    });
  }

  /** For the query of a view, which becomes part of the statement's own. */
  forView(
    viewId: number,
    query: {
      readonly source: SourceText;
      readonly statement: Node;
      readonly storedNames: StoredNames;
      readonly notes?: QueryNotes | undefined;
    },
  ): Environment {
    return new Environment({
      ...query,
      catalog: this.catalog,
      parameterTypeOids: [],
      literals: this.#storedLiterals(),
      binders: this.#binders,
      longWork: this.longWork,
      reader: { environment: this, viewId },
    });
  }

  /** For the query of a new view, which is to be written down. */
  forNotes(notes: QueryNotes, statement: Node): Environment {
    return new Environment({
      catalog: this.catalog,
      source: this.source,
      parameterTypeOids: [],
      binders: this.#binders,
      statement,
      notes,
    });
  }

  #storedLiterals(): InputContext {
    const { format, transactionTimestamp, catalog } = this.catalog.evalContext;
    return { format, transactionTimestamp, catalog, isStored: true };
  }

  /** `LongWork.resultOf`. `name` tells the steps from all others for this text: that of a view has positions of its own. */
  longResult<Result>(name: string, start: () => Steps<Result>): Result {
    return this.longWork.resultOf(`${this.reader?.viewId ?? 0}: ${name}`, start);
  }

  /** Undefined for short statements, and for views: the tree of one stands in every place that names it. */
  get kept(): KeptExpressions | undefined {
    return this.reader === undefined ? this.longWork.expressions : undefined;
  }

  bindExpression(context: BindContext, node: Node): Expression {
    const { kept } = this;
    this.expansion.add(1);
    if (kept === undefined) return this.#binders.expression(context, node);
    return kept.bind(node, () => this.#binders.expression(context, node));
  }

  /** For terms, branches and rows, of which a program may have written a hundred thousand. */
  bindList<Item, Result>(items: readonly Item[], bind: (item: Item) => Result): readonly Result[] {
    return this.kept?.bindList(items, this.expansion, bind) ?? items.map(bind);
  }

  bindQuery(select: SelectStmt, request: QueryRequest): QueryPlan {
    this.expansion.add(nodesOfQuery);
    this.kept?.noteTrace();
    return this.bindOnce(select, request, () => this.#binders.query(this, select, request));
  }

  /** A query of a long statement is bound by one attempt, and found by the later ones. */
  bindOnce<Result>(node: object, { parent, ctes }: QueryRequest, bind: () => Result): Result {
    const { kept, expansion } = this;
    if (kept === undefined) return bind();
    const isClosed = parent === undefined && ctes === undefined;
    return kept.bindQuery(node, { parent, isClosed, expansion }, bind);
  }

  bindModification(node: Node, request: QueryRequest): Modification {
    return this.#binders.modification(this, node, request);
  }

  /** Places in the text of a view mean nothing to the client. */
  position(location: number | undefined): number | undefined {
    if (this.reader !== undefined) return undefined;
    return this.source.position(location);
  }

  /** Whether some part of the statement may take the relation's row as one value. */
  readsWholeRow({ alias, columns }: ScopeRelation): boolean {
    if (this.#statement === undefined) return false;
    const statement = this.#statement;
    this.#wholeRowNames ??=
      this.kept !== undefined
        ? this.longResult("whole rows", () => wholeRowNames(statement))
        : allSteps(wholeRowNames(statement));
    const { whole, selected } = this.#wholeRowNames;
    const isCall = (name: string): boolean =>
      this.isFunctionName(name) && !columns.some((column) => column.name === name);
    return whole.has(alias) || [...(selected.get(alias) ?? [])].some(isCall);
  }

  /** The statement has something that releases of earlier cluster versions do not know. The highest need counts. */
  needVersion(version: number, what: string): void {
    if (version >= (this.versionNeed?.version ?? 0)) this.versionNeed = { version, what };
  }

  isFunctionName(name: string): boolean {
    return this.catalog.functions.functions(name).length > 0;
  }

  newCteId(): number {
    return this.reader?.environment.newCteId() ?? this.#nextCteId++;
  }
}

/** The strings of a list of name parts. */
export function nameParts(nodes: readonly Node[] | undefined): readonly string[] {
  return (nodes ?? []).map((node) => ("String" in node ? (node.String.sval ?? "") : "*"));
}
