import type { Steps } from "#base/steps.ts";
import type { CatalogSource } from "#catalog/catalog-source.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { BindCatalog } from "#sql/bind/bind-catalog.ts";
import { functionsUnder } from "#sql/bind/extension.ts";
import { StatementContext } from "#sql/execute/statement-context.ts";
import type { PreparedView, SettingsView } from "#sql/execute/statement-context.ts";
import { domainStepsOf, requireDomainOf } from "#sql/execute/user-types/domain-rules.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { CatalogLookup, InputContext } from "#sql/types/format-settings.ts";
import type { SessionFacts } from "#sql/types/function.ts";
import { CatalogNames } from "./catalog-names.ts";
import { setSetting, showSetting } from "./run-setting-statement.ts";
import { SeededRandom } from "./seeded-random.ts";
import { currentKey } from "./current-row.ts";
import type { SessionState } from "./session-state.ts";
import type { SettingsMark } from "./settings.ts";

/**
 * What the statements of a session see beside rows: the catalog under its search path, its settings, and facts about the
 * session. Each is as the session is when it is asked for; what is derived is kept until the session changes.
 */
export class SessionScope {
  readonly #state: SessionState;
  readonly #catalog: CatalogSource;
  /** For parsing and printing values. Always shows the present settings and transaction. */
  readonly inputContext: InputContext;
  #names:
    | {
        readonly snapshot: CatalogSnapshot;
        readonly path: readonly string[];
        readonly lookup: CatalogNames;
      }
    | undefined;
  #facts:
    | {
        readonly names: CatalogLookup;
        readonly settings: SettingsMark;
        readonly facts: SessionFacts;
      }
    | undefined;
  readonly #warnings = new Set<string>();

  constructor(state: SessionState, catalog: CatalogSource) {
    this.#state = state;
    this.#catalog = catalog;
    this.inputContext = liveInputContext(state, this);
  }

  get snapshot(): CatalogSnapshot {
    return this.#state.transaction?.catalog.snapshot ?? this.#catalog.latest;
  }

  get names(): CatalogLookup {
    const { snapshot, searchPath: path } = this;
    if (this.#names?.snapshot !== snapshot || this.#names.path !== path) {
      const lookup = new CatalogNames(snapshot, path, this.#state.engine.functions);
      this.#names = { snapshot, path, lookup };
    }
    return this.#names.lookup;
  }

  /** With the schema of temporary tables. */
  get searchPath(): readonly string[] {
    const { temporaries, settings } = this.#state;
    return temporaries.pathIn(settings.searchPath);
  }

  context(): StatementContext {
    const state = this.#state;
    return new StatementContext({
      format: state.settings.format,
      catalog: this.names,
      snapshot: this.snapshot,
      transactionTimestamp: transactionTimestampOf(state),
      statementTimestamp: state.statementTimestamp,
      statementText: state.statementText,
      transactionNumber: this.#transactionNumber,
      session: this.#sessionFacts(),
      settings: this.#settingsView,
      prepared: this.#preparedView,
      notifications: state.notifications,
      server: state.engine.server,
      world: this.#world,
      warn: this.warn,
      requireDomain,
      domainSteps,
    });
  }

  bindCatalog(): BindCatalog {
    const { engine, temporaries } = this.#state;
    return {
      snapshot: this.snapshot,
      searchPath: this.searchPath,
      temporarySchema: temporaries.name,
      functions: functionsUnder(this.snapshot, engine.functions),
      evalContext: this.context(),
      tableExpressions: engine.tableExpressions,
    };
  }

  /** Returns the last statement's warnings. */
  takeWarnings(): readonly string[] {
    if (this.#warnings.size === 0) return [];
    const warnings = [...this.#warnings];
    this.#warnings.clear();
    return warnings;
  }

  readonly warn = (message: string): void => {
    this.#warnings.add(message);
  };

  readonly #settingsView: SettingsView = {
    show: (name) => showSetting(this.#state, name),
    set: (name, value, isLocal) => {
      setSetting(this.#state, name, value, isLocal);
      return {
        format: this.#state.settings.format,
        catalog: this.names,
        session: this.#sessionFacts(),
      };
    },
    rows: () => this.#state.settings.rows(),
  };

  readonly #preparedView: PreparedView = {
    cursors: () => [...this.#state.portals.values(), ...this.#state.heldCursors.portals()],
    statements: () => this.#state.prepared.values(),
    cursorKey: (cursor, table) => currentKey(this.#state, cursor, table),
  };

  readonly #transactionNumber = (): bigint => this.#state.requireTransaction().number;

  /** Since setseed. */
  #seeded: SeededRandom | undefined;

  readonly #world = {
    clockMicros: (): bigint => this.#state.now(),
    random: (): number => (this.#seeded ?? this.#state.engine.runtime.random).float(),
    seedRandom: (seed: number): void => {
      this.#seeded = new SeededRandom(seed);
    },
    randomBytes: (length: number): Uint8Array => this.#state.engine.runtime.random.bytes(length),
  };

  #sessionFacts(): SessionFacts {
    const { names, snapshot } = this;
    const { settings: current, options } = this.#state;
    const settings = current.mark();
    if (this.#facts?.names !== names || this.#facts.settings !== settings) {
      const facts = {
        currentUser: options.user,
        sessionUser: options.user,
        database: options.database,
        searchPath: current.searchPath.filter((name) => snapshot.findSchema(name) !== undefined),
        backendPid: options.processId,
        client:
          options.remoteAddress === ""
            ? undefined
            : { address: options.remoteAddress, port: options.remotePort },
        reachedAt: options.reachedAt,
        applicationName: current.value("application_name"),
      };
      this.#facts = { names, settings, facts };
    }
    return this.#facts.facts;
  }
}

function domainSteps(
  domainOid: number,
  datum: Datum,
  context: StatementContext,
): Steps<void> | undefined {
  return domainStepsOf(context.snapshot, domainOid, datum, context);
}

function requireDomain(domainOid: number, datum: Datum, context: StatementContext): void {
  requireDomainOf(context.snapshot, domainOid, datum, context);
}

function transactionTimestampOf(state: SessionState): bigint {
  // Bind reads its values between statements, and the last one may be long ago.
  return state.transaction?.startedAt ?? (state.isRunning ? state.statementTimestamp : state.now());
}

function liveInputContext(state: SessionState, scope: SessionScope): InputContext {
  return {
    get format() {
      return state.settings.format;
    },
    get transactionTimestamp() {
      return transactionTimestampOf(state);
    },
    get catalog() {
      return scope.names;
    },
    requireDomain(domainOid, datum) {
      scope.context().requireDomain(domainOid, datum);
    },
    domainSteps: (domainOid, datum) => scope.context().domainSteps(domainOid, datum),
  };
}
