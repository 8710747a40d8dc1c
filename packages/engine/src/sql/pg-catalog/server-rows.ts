import { builtinOids, roleName } from "#catalog/builtin-objects.ts";
import type { SessionActivity } from "#sql/execute/session-view.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { lockWaitEvents } from "./lock-rows.ts";
import { arrayValue } from "./virtual-relation.ts";
import type { NamedRow, RelationRows, RowSource } from "./virtual-relation.ts";

const utf8Encoding = 6;

function* databaseRows({ snapshot }: RowSource): Generator<NamedRow> {
  for (const {
    id,
    name,
    connectionsMax = -1,
    isOpen = true,
    isTemplate = false,
  } of snapshot.databases) {
    yield {
      oid: id,
      datname: name,
      datdba: builtinOids.role,
      encoding: utf8Encoding,
      datlocprovider: "c",
      datistemplate: isTemplate,
      datallowconn: isOpen,
      datconnlimit: connectionsMax,
      dattablespace: builtinOids.tablespaceDefault,
      datcollate: "C",
      datctype: "C.UTF-8",
    };
  }
}

function* databaseSettingRows({ snapshot }: RowSource): Generator<NamedRow> {
  for (const { id, settings } of snapshot.databases) {
    if (settings === undefined) continue;
    const assignments = settings.map(([name, value]) => `${name}=${value}`);
    yield { setdatabase: id, setrole: 0, setconfig: arrayValue(oids.text, assignments) };
  }
}

const roleFacts = {
  rolname: roleName,
  rolsuper: true,
  rolinherit: true,
  rolcreaterole: true,
  rolcreatedb: true,
  rolcanlogin: true,
  rolreplication: false,
  rolconnlimit: -1,
  rolbypassrls: true,
};

function* authidRows(): Generator<NamedRow> {
  yield { ...roleFacts, oid: builtinOids.role };
}

function* roleRows(): Generator<NamedRow> {
  yield { ...roleFacts, oid: builtinOids.role, rolpassword: "********" };
}

function* userRows(): Generator<NamedRow> {
  yield {
    usename: roleName,
    usesysid: builtinOids.role,
    usecreatedb: true,
    usesuper: true,
    userepl: false,
    usebypassrls: true,
    passwd: "********",
  };
}

export const tablespaceOids: ReadonlyMap<string, number> = new Map([
  ["pg_default", builtinOids.tablespaceDefault],
  ["pg_global", builtinOids.tablespaceGlobal],
]);

function* tablespaceRows(): Generator<NamedRow> {
  for (const [spcname, oid] of tablespaceOids) yield { oid, spcname, spcowner: builtinOids.role };
}

function* settingRows(source: RowSource): Generator<NamedRow> {
  for (const row of source.context.settings.rows()) {
    yield {
      name: row.name,
      setting: row.value,
      unit: row.unit ?? null,
      category: row.category,
      short_desc: row.help,
      context: row.context,
      vartype: row.type,
      source: row.isChanged ? "session" : "default",
      min_val: row.minimum ?? null,
      max_val: row.maximum ?? null,
      enumvals: row.choices === undefined ? null : arrayValue(oids.text, row.choices),
      boot_val: row.bootValue,
      reset_val: row.resetValue,
      pending_restart: false,
    };
  }
}

function* cursorRows(source: RowSource): Generator<NamedRow> {
  for (const {
    name,
    statement,
    isHoldable,
    isScrollable,
    isBinary,
    createdAt,
  } of source.context.prepared.cursors()) {
    // The unnamed portal is the one that reads this.
    if (name === "") continue;
    yield {
      name,
      statement: statement.text,
      is_holdable: isHoldable,
      is_binary: isBinary,
      is_scrollable: isScrollable,
      creation_time: createdAt,
    };
  }
}

function* preparedRows(source: RowSource): Generator<NamedRow> {
  for (const statement of source.context.prepared.statements()) {
    if (statement.name === "") continue;
    yield {
      name: statement.name,
      statement: statement.text,
      prepare_time: statement.preparedAt,
      parameter_types: arrayValue(oids.regtype, statement.parameterTypeOids),
      from_sql: statement.isFromSql,
      generic_plans: 0n,
      custom_plans: 0n,
    };
  }
}

/** Type and event. Locks are held until the end of a transaction: that is what is waited for. */
const waitEvents: Readonly<
  Record<NonNullable<SessionActivity["waitsFor"]>, readonly [string, string]>
> = {
  lock: ["Lock", "transactionid"],
  admission: ["Admission", "Slot"],
  client: ["Client", "ClientWrite"],
  time: ["Timeout", "PgSleep"],
};
const idle = ["Client", "ClientRead"] as const;

async function activityRows({ run, snapshot }: RowSource): Promise<Iterable<NamedRow>> {
  const { sessions } = await run.readSessions();
  const isAnyWaiting = sessions.some(({ waitsFor }) => waitsFor === "lock");
  const lockEvents = isAnyWaiting ? await lockWaitEvents({ run }) : undefined;
  return sessions.map((session) => {
    const { waitsFor } = session;
    const working = waitsFor === undefined ? [] : waitEvents[waitsFor];
    const [waitType = null, waitEvent = null] = session.state === "active" ? working : idle;
    return {
      datid: snapshot.databases.find(({ name }) => name === session.database)?.id ?? null,
      datname: session.database,
      pid: session.processId,
      usesysid: builtinOids.role,
      usename: session.user,
      application_name: session.applicationName,
      client_port: session.remotePort,
      client_addr: session.remoteAddress,
      backend_start: BigInt(session.startedAt),
      xact_start: momentOf(session.transactionStartedAt),
      query_start: momentOf(session.statementStartedAt),
      state_change: BigInt(session.stateChangedAt),
      wait_event_type: waitType,
      wait_event:
        (waitType === "Lock" ? lockEvents?.get(session.processId) : undefined) ?? waitEvent,
      state: session.state,
      query: session.statement,
      backend_type: "client backend",
    };
  });
}

const momentOf = (micros: number | undefined) => (micros === undefined ? null : BigInt(micros));

export const serverRows: RelationRows = {
  pg_database: databaseRows,
  pg_db_role_setting: databaseSettingRows,
  pg_authid: authidRows,
  pg_roles: roleRows,
  pg_user: userRows,
  pg_shadow: userRows,
  pg_tablespace: tablespaceRows,
  pg_settings: settingRows,
  pg_cursors: cursorRows,
  pg_prepared_statements: preparedRows,
  pg_stat_activity: activityRows,
};
