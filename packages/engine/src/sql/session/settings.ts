import { SqlError } from "#base/errors.ts";
import { layoutKeeper } from "#base/layout-keeper.ts";
import type { IsolationLevel } from "#sql/bind/session-statements.ts";
import type { SettingRow } from "#sql/execute/statement-context.ts";
import { clientEncoding, type ClientEncoding } from "#sql/types/client-encoding.ts";
import type { DateStyle, FormatSettings, IntervalStyle } from "#sql/types/format-settings.ts";
import { splitIdentifierList } from "./identifier-list.ts";
import type { SettingDefinition } from "./setting-definitions.ts";

/** Values are read in one go. Those of custom settings are only kept, and may be longer. */
const valueLengthMax = 256 * 1024;

/** Values that differ from the session's defaults; replaced, never changed, so that it can be put back. */
interface SettingsState {
  readonly session: ReadonlyMap<string, string>;
  /** SET LOCAL: until the transaction ends. */
  readonly local: ReadonlyMap<string, string>;
}

export type SettingsMark = SettingsState;

/** In milliseconds; 0 for none. */
export interface SessionTimeouts {
  /** Undefined: the server's. */
  readonly statementMs: number | undefined;
  readonly lockMs: number;
  readonly idleMs: number;
  readonly idleInTransactionMs: number;
  readonly transactionMs: number;
  /** Silence after which the client is asked whether it is there. */
  readonly keepAliveMs: number;
}

export interface TransactionDefaults {
  readonly isolation: IsolationLevel;
  readonly isReadOnly: boolean;
  readonly isDeferrable: boolean;
}

/** All definitions of a server, by lower-case name. */
export class SettingCatalog {
  /** Those whose changes the client is told of. */
  readonly reported: ReadonlyMap<string, SettingDefinition>;
  readonly #byName: ReadonlyMap<string, SettingDefinition>;

  constructor(definitions: readonly SettingDefinition[]) {
    this.#byName = new Map(
      definitions.map((definition) => [definition.name.toLowerCase(), definition]),
    );
    this.reported = new Map([...this.#byName].filter(([, { isReported }]) => isReported));
  }

  find(name: string): SettingDefinition | undefined {
    return this.#byName.get(aliases.get(name) ?? name);
  }

  all(): Iterable<SettingDefinition> {
    return this.#byName.values();
  }
}

/** Older spellings. */
const aliases: ReadonlyMap<string, string> = new Map([
  ["time zone", "timezone"],
  ["names", "client_encoding"],
  ["session characteristics", "default_transaction_isolation"],
]);

const noValues: ReadonlyMap<string, string> = new Map();

const keepLayout = layoutKeeper();

/**
 * The settings of one session.
 *
 *   default of the server ← start-up packet ← SET (undone by ROLLBACK) ← SET LOCAL (until the end)
 *
 * - `format`, `timeouts`, `transactionDefaults`, `searchPath` and `planKey` are derived, and keep their identity until a change.
 * - Reported changes are collected and taken by the session after each statement.
 */
export class SessionSettings {
  readonly #catalog: SettingCatalog;
  readonly #userName: string;
  /** Names like `myapp.user_id` that were ever set: from then on they are empty rather than absent. */
  readonly #customNames = new Set<string>();
  /** The values that RESET restores. */
  readonly #defaults = new Map<string, string>();
  #state: SettingsState = { session: noValues, local: noValues };
  #batchMark: SettingsMark | undefined;
  #format: FormatSettings | undefined;
  #encoding: { readonly of: ClientEncoding | undefined } | undefined;
  #timeouts: SessionTimeouts | undefined;
  #isBackground: boolean | undefined;
  #transactionDefaults: TransactionDefaults | undefined;
  #searchPath: readonly string[] | undefined;
  #planKey: string | undefined;
  #searchPathText: string | undefined;
  #hasConformingStrings: boolean | undefined;
  #reported: Map<string, string> | undefined;
  readonly #changed: (() => void) | undefined;

  /** `changed` is called after each SET or RESET, and after whatever undoes one. */
  constructor(catalog: SettingCatalog, userName: string, changed?: () => void) {
    this.#changed = changed;
    this.#catalog = catalog;
    this.#userName = userName;
    keepLayout(this);
  }

  get customCount(): number {
    return this.#customNames.size;
  }

  /** A setting of the start-up packet. */
  setDefault(name: string, text: string): void {
    const definition = this.#catalog.find(name.toLowerCase());
    if (definition === undefined) {
      this.#requireCustom(name.toLowerCase());
      this.#defaults.set(name.toLowerCase(), text);
      return;
    }
    this.#requireUser(definition);
    const key = definition.name.toLowerCase();
    this.#defaults.set(key, definition.type.normalise(definition.name, text, this.#value(key)));
    this.#forget();
  }

  /** Undefined when there is no such setting. */
  show(name: string): string | undefined {
    const key = name.toLowerCase();
    const definition = this.#catalog.find(key);
    if (definition !== undefined) {
      return definition.type.show(this.#value(definition.name.toLowerCase()));
    }
    return this.#ownValue(key) ?? (this.#customNames.has(key) ? "" : undefined);
  }

  /** The kept form of a setting that exists. */
  value(name: string): string {
    return this.#value(name);
  }

  set(name: string, text: string | undefined, isLocal: boolean): void {
    const key = name.toLowerCase();
    const definition = this.#catalog.find(key);
    if (definition === undefined) {
      this.#setCustom(key, text, isLocal);
      return;
    }
    this.#requireUser(definition);
    if (text !== undefined && text.length > valueLengthMax) {
      const message = `a value for parameter "${definition.name}" may have ${valueLengthMax} characters`;
      throw new SqlError("invalid_parameter_value", message);
    }
    const known = definition.name.toLowerCase();
    const value =
      text === undefined
        ? this.#defaultOf(definition)
        : definition.type.normalise(definition.name, text, this.#value(known));
    this.#store(known, value, isLocal);
  }

  /** All that differs from the server's defaults, in the kept form. */
  own(): readonly (readonly [string, string])[] {
    return [...new Map([...this.#defaults, ...this.#state.session, ...this.#state.local])];
  }

  /** Takes over what `own` has returned for another session. */
  adopt(values: readonly (readonly [string, string])[]): void {
    for (const [key, value] of values) this.#defaults.set(key, value);
    this.#forget();
  }

  reset(name: string): void {
    this.set(name, undefined, false);
  }

  resetAll(): void {
    this.#replace({ session: noValues, local: noValues });
  }

  mark(): SettingsMark {
    return this.#state;
  }

  /** Back to a mark of this transaction: ROLLBACK, ROLLBACK TO SAVEPOINT. */
  rollbackTo(mark: SettingsMark): void {
    this.#replace(mark);
  }

  /**
   * Call it before a change in a batch of the extended protocol that has no transaction yet. To begin one would cost the
   * statement that follows its automatic retries.
   */
  beginBatch(): void {
    this.#batchMark ??= this.#state;
  }

  /** The batch's changes stay. Returns the mark from before them, for a block that takes them over. */
  endBatch(): SettingsMark | undefined {
    const mark = this.#batchMark;
    this.#batchMark = undefined;
    return mark;
  }

  undoBatch(): void {
    this.#replace(this.endBatch() ?? this.#state);
  }

  /** The end of a transaction: what was set LOCAL ends with it. */
  endTransaction(): void {
    if (this.#state.local.size > 0) {
      this.#replace({ session: this.#state.session, local: noValues });
    }
  }

  get format(): FormatSettings {
    this.#format ??= {
      dateStyle: parseDateStyle(this.#value("datestyle")),
      intervalStyle: this.#value("intervalstyle") as IntervalStyle,
      timeZone: this.#value("timezone"),
      byteaOutput: this.#value("bytea_output") === "escape" ? "escape" : "hex",
      extraFloatDigits: Number(this.#value("extra_float_digits")),
    };
    return this.#format;
  }

  /** Undefined: UTF-8. */
  get clientEncoding(): ClientEncoding | undefined {
    this.#encoding ??= { of: clientEncoding(this.#value("client_encoding")) };
    return this.#encoding.of;
  }

  get timeouts(): SessionTimeouts {
    return (this.#timeouts ??= this.#readTimeouts());
  }

  /** Statements run on what others leave over. */
  get isBackground(): boolean {
    return (this.#isBackground ??= this.#value("admission_class") === "background");
  }

  /** For transactions that do not specify their own. */
  get transactionDefaults(): TransactionDefaults {
    this.#transactionDefaults ??= {
      isolation: this.#value("default_transaction_isolation") as IsolationLevel,
      isReadOnly: this.#value("default_transaction_read_only") === "on",
      isDeferrable: this.#value("default_transaction_deferrable") === "on",
    };
    return this.#transactionDefaults;
  }

  /** Schema names as written, with "$user" replaced. */
  get searchPath(): readonly string[] {
    this.#searchPath ??= splitIdentifierList(this.#value("search_path")).map((part) =>
      part === "$user" ? this.#userName : part,
    );
    return this.#searchPath;
  }

  get searchPathText(): string {
    return (this.#searchPathText ??= this.#value("search_path"));
  }

  get hasConformingStrings(): boolean {
    return (this.#hasConformingStrings ??= this.#value("standard_conforming_strings") === "on");
  }

  /** Equal for sessions in which one text means one plan. */
  get planKey(): string {
    this.#planKey ??= [
      JSON.stringify(this.searchPath),
      this.#value("timezone"),
      this.#value("datestyle"),
      this.#value("intervalstyle"),
    ].join("|");
    return this.#planKey;
  }

  /** Reported settings that have changed since the last call. */
  takeReported(): Iterable<readonly [string, string]> {
    const reported = this.#reported;
    if (reported === undefined) return [];
    this.#reported = undefined;
    return reported;
  }

  *initialReport(): Iterable<readonly [string, string]> {
    for (const [key, { name, type }] of this.#catalog.reported) {
      yield [name, type.show(this.#value(key))];
    }
  }

  *rows(): Iterable<SettingRow> {
    for (const definition of this.#catalog.all()) {
      const { type } = definition;
      const key = definition.name.toLowerCase();
      yield {
        name: definition.name,
        value: this.#value(key),
        unit: type.unit,
        category: definition.category,
        help: definition.help,
        context: definition.context,
        type: type.name,
        minimum: type.minimum === undefined ? undefined : String(type.minimum),
        maximum: type.maximum === undefined ? undefined : String(type.maximum),
        choices: type.choices,
        bootValue: definition.defaultValue,
        resetValue: this.#defaultOf(definition),
        isChanged: this.#state.session.has(key) || this.#state.local.has(key),
      };
    }
  }

  #value(key: string, state = this.#state): string {
    return this.#ownValue(key, state) ?? this.#catalog.find(key)?.defaultValue ?? "";
  }

  #readTimeouts(): SessionTimeouts {
    const statement = this.#ownValue("statement_timeout");
    return {
      statementMs: statement === undefined ? undefined : Number(statement),
      lockMs: Number(this.#value("lock_timeout")),
      idleMs: Number(this.#value("idle_session_timeout")),
      idleInTransactionMs: Number(this.#value("idle_in_transaction_session_timeout")),
      transactionMs: Number(this.#value("transaction_timeout")),
      keepAliveMs: 1_000 * Number(this.#value("tcp_keepalives_idle")),
    };
  }

  /** Undefined when the server's default holds. */
  #ownValue(key: string, { local, session } = this.#state): string | undefined {
    return local.get(key) ?? session.get(key) ?? this.#defaults.get(key);
  }

  #defaultOf(definition: SettingDefinition): string {
    return this.#defaults.get(definition.name.toLowerCase()) ?? definition.defaultValue;
  }

  /** `myapp.user_id` and the like: any text, for the client's own use. */
  #setCustom(key: string, text: string | undefined, isLocal: boolean): void {
    this.#requireCustom(key);
    this.#store(key, text ?? this.#defaults.get(key) ?? "", isLocal);
  }

  #requireCustom(key: string): void {
    if (!/^[a-z_][\w$]*(\.[a-z_][\w$]*)+$/.test(key)) throw unknownSetting(key);
    this.#customNames.add(key);
  }

  #store(key: string, value: string, isLocal: boolean): void {
    const { session, local } = this.#state;
    const changedLocal = new Map(local);
    if (isLocal) changedLocal.set(key, value);
    else changedLocal.delete(key);
    this.#replace({
      session: isLocal ? session : new Map(session).set(key, value),
      local: changedLocal,
    });
  }

  #replace(state: SettingsState): void {
    const before = this.#state;
    if (before === state) return;
    this.#state = state;
    this.#forget();
    for (const [key, { name, type }] of this.#catalog.reported) {
      const value = this.#value(key);
      if (value !== this.#value(key, before))
        (this.#reported ??= new Map()).set(name, type.show(value));
    }
    this.#changed?.();
  }

  #forget(): void {
    this.#format = undefined;
    this.#encoding = undefined;
    this.#timeouts = undefined;
    this.#isBackground = undefined;
    this.#transactionDefaults = undefined;
    this.#searchPath = undefined;
    this.#planKey = undefined;
    this.#searchPathText = undefined;
    this.#hasConformingStrings = undefined;
  }

  #requireUser(definition: SettingDefinition): void {
    if (definition.context === "user") return;
    throw new SqlError(
      "cant_change_runtime_param",
      `parameter "${definition.name}" cannot be changed`,
    );
  }
}

export function unknownSetting(name: string): SqlError {
  return new SqlError("undefined_object", `unrecognized configuration parameter "${name}"`);
}

function parseDateStyle(value: string): DateStyle {
  const [format, order] = value.split(", ");
  return { format: format as DateStyle["format"], order: order as DateStyle["order"] };
}
