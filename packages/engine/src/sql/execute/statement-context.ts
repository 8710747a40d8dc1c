import { assert } from "#base/assert.ts";
import { layoutKeeper } from "#base/layout-keeper.ts";
import type { Steps } from "#base/steps.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { Runtime } from "#runtime/ports.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { CatalogLookup, FormatSettings } from "#sql/types/format-settings.ts";
import type { EvalContext, KeyedTable, SessionFacts } from "#sql/types/function.ts";
import type { StatisticsView } from "./analyze/statistics-view.ts";
import type { LockView } from "./lock-view.ts";
import type { RangeSizes } from "./relation-size.ts";
import type { SessionView } from "./session-view.ts";
import type { UsageView } from "./usage/usage-view.ts";
import type { FunctionRegistry } from "#sql/types/registry.ts";

/** Microseconds between 1970-01-01 and 2000-01-01. */
export const postgresEpochMicros = 946_684_800_000_000n;

/** The node as SQL functions see it. */
export interface ServerFacts {
  /** As `15.0 (HoloFusion 0.1.0)`. */
  readonly serverVersion: string;
  readonly nodeId: number;
  /** When this node started, microseconds since 2000-01-01 UTC. */
  readonly startedAt: bigint;
  readonly functions: FunctionRegistry;
  now(): bigint;
  readonly bcrypt: Runtime["bcrypt"];
  readonly locks: LockView;
  readonly sessions: SessionView;
  readonly usage: UsageView;
  readonly statistics: StatisticsView;
  /** All ranges of the cluster; none where nobody looks after ranges. */
  rangeSizes(): Promise<RangeSizes>;
}

export interface SettingRow {
  readonly name: string;
  readonly value: string;
  readonly unit: string | undefined;
  readonly category: string;
  readonly help: string;
  readonly context: string;
  readonly type: string;
  readonly minimum: string | undefined;
  readonly maximum: string | undefined;
  readonly choices: readonly string[] | undefined;
  readonly bootValue: string;
  readonly resetValue: string;
  readonly isChanged: boolean;
}

/** A session's settings, as current_setting, set_config and pg_settings need them. */
export interface SettingsView {
  /** As SHOW gives it; undefined when there is no such setting. */
  show(name: string): string | undefined;
  /** Gives what depends on the settings, as it is now. */
  set(
    name: string,
    value: string | undefined,
    isLocal: boolean,
  ): Pick<StatementContextOptions, "format" | "catalog" | "session">;
  rows(): Iterable<SettingRow>;
}

/** A prepared statement, as pg_prepared_statements shows it. */
export interface PreparedRow {
  readonly name: string;
  readonly text: string;
  readonly parameterTypeOids: readonly number[];
  readonly preparedAt: bigint;
  readonly isFromSql: boolean;
}

/** An open cursor or portal, as pg_cursors shows it. */
export interface CursorRow {
  readonly name: string;
  readonly statement: PreparedRow;
  readonly isHoldable: boolean;
  readonly isScrollable: boolean;
  readonly isBinary: boolean;
  readonly createdAt: bigint;
}

/** The statements that a session has prepared, and its cursors. */
export interface PreparedView {
  cursors(): Iterable<CursorRow>;
  statements(): Iterable<PreparedRow>;
  /** As `EvalContext` has it. */
  readonly cursorKey: (cursor: string, table: KeyedTable) => readonly Datum[];
}

/** What a session sends and hears, as pg_notify and its like need it. */
export interface NotificationView {
  /** Leaves when the transaction commits. */
  send(channel: string, payload: string): void;
  /** Those that the session listens to. */
  channels(): Iterable<string>;
  /** How full this node's queue of notifications is, from 0 to 1. */
  queueUsage(): number;
}

export interface StatementContextOptions {
  readonly format: FormatSettings;
  readonly catalog: CatalogLookup;
  readonly snapshot: CatalogSnapshot;
  readonly transactionTimestamp: bigint;
  readonly statementTimestamp: bigint;
  /** As the client has sent it. */
  readonly statementText: string;
  /** A number for the transaction, as txid_current() gives. */
  readonly transactionNumber: () => bigint;
  readonly session: SessionFacts;
  readonly settings: SettingsView;
  readonly prepared: PreparedView;
  readonly notifications: NotificationView;
  readonly server: ServerFacts;
  readonly world: World;
  /** Sends the client a warning. The same text is sent once per statement. */
  readonly warn: (message: string) => void;
  /** As `InputContext` has it, under a context. */
  readonly requireDomain: (domainOid: number, datum: Datum, context: StatementContext) => void;
  readonly domainSteps: (
    domainOid: number,
    datum: Datum,
    context: StatementContext,
  ) => Steps<void> | undefined;
}

/** Time and randomness, read again at each use. */
export interface World {
  clockMicros(): bigint;
  random(): number;
  seedRandom(seed: number): void;
  randomBytes(length: number): Uint8Array;
}

const keepLayout = layoutKeeper();

/** The world of one statement's expressions; the functions of pg-catalog see all of it. */
export class StatementContext implements EvalContext {
  /** These four change only by `setConfig`. */
  format: FormatSettings;
  catalog: CatalogLookup;
  session: SessionFacts;
  hasChangedSettings = false;
  readonly snapshot: CatalogSnapshot;
  readonly transactionTimestamp: bigint;
  readonly statementTimestamp: bigint;
  readonly statementText: string;
  readonly transactionNumber: () => bigint;
  readonly settings: SettingsView;
  readonly prepared: PreparedView;
  readonly notifications: NotificationView;
  readonly server: ServerFacts;
  readonly warn: (message: string) => void;
  readonly #world: World;
  readonly #requireDomain: StatementContextOptions["requireDomain"];
  readonly #domainSteps: StatementContextOptions["domainSteps"];

  constructor(options: StatementContextOptions) {
    this.format = options.format;
    this.catalog = options.catalog;
    this.snapshot = options.snapshot;
    this.transactionTimestamp = options.transactionTimestamp;
    this.statementTimestamp = options.statementTimestamp;
    this.statementText = options.statementText;
    this.transactionNumber = options.transactionNumber;
    this.session = options.session;
    this.settings = options.settings;
    this.prepared = options.prepared;
    this.notifications = options.notifications;
    this.server = options.server;
    this.warn = options.warn;
    this.#world = options.world;
    this.#requireDomain = options.requireDomain;
    this.#domainSteps = options.domainSteps;
    keepLayout(this);
  }

  /** The rest of the statement goes by the new value. */
  setConfig(name: string, value: string | undefined, isLocal: boolean): void {
    const { format, catalog, session } = this.settings.set(name, value, isLocal);
    this.format = format;
    this.catalog = catalog;
    this.session = session;
    this.hasChangedSettings = true;
  }

  requireDomain(domainOid: number, datum: Datum): void {
    this.#requireDomain(domainOid, datum, this);
  }

  domainSteps(domainOid: number, datum: Datum): Steps<void> | undefined {
    return this.#domainSteps(domainOid, datum, this);
  }

  get cursorKey(): PreparedView["cursorKey"] {
    return this.prepared.cursorKey;
  }

  clockMicros(): bigint {
    return this.#world.clockMicros();
  }

  random(): number {
    return this.#world.random();
  }

  seedRandom(seed: number): void {
    this.#world.seedRandom(seed);
  }

  randomBytes(length: number): Uint8Array {
    return this.#world.randomBytes(length);
  }
}

/** The full context for functions of pg-catalog. */
export function statementContext(context: EvalContext): StatementContext {
  assert(context instanceof StatementContext, "a catalog function runs outside a statement");
  return context;
}
