import { SqlError } from "#base/errors.ts";
import { statementContext } from "#sql/execute/statement-context.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Datum } from "#sql/types/datum.ts";
import {
  bool,
  float8,
  int4,
  int8,
  interval,
  name,
  nullableScalar,
  scalar,
  text,
  timestamptz,
  typeOf,
  voidType,
} from "#sql/types/define.ts";
import type { EvalContext, SqlFunction } from "#sql/types/function.ts";
import { parseText } from "#sql/types/text-format.ts";
import { advisoryFunctions } from "./advisory-functions.ts";
import { notificationFunctions } from "./notification-functions.ts";
import { arrayValue } from "./virtual-relation.ts";
import { byExecutor } from "#sql/types/waiting-function.ts";

const stable = { volatility: "stable" } as const;
const volatile = { volatility: "volatile" } as const;
const nameArray = typeOf(oids.nameArray);
const inetOid = 869;
const inet = typeOf(inetOid);
const xid8 = typeOf(oids.xid8);

/** Schemas of search_path that exist. */
export const schemaFunctions: readonly SqlFunction[] = [
  nullableScalar(
    "current_schema",
    [],
    name,
    (context) => context.session.searchPath[0] ?? null,
    stable,
  ),
  scalar(
    "current_schemas",
    [bool],
    nameArray,
    (withImplicit, context) => {
      const path = context.session.searchPath;
      const isImplicit = withImplicit && !path.includes("pg_catalog");
      return arrayValue(oids.name, isImplicit ? ["pg_catalog", ...path] : path);
    },
    stable,
  ),
];

/** Who and where. */
export const sessionFunctions: readonly SqlFunction[] = [
  scalar(
    "version",
    [],
    text,
    (context) => {
      const { serverVersion, nodeId } = statementContext(context).server;
      return `PostgreSQL ${serverVersion}, node ${nodeId}`;
    },
    stable,
  ),
  scalar("current_database", [], name, (context) => context.session.database, stable),
  scalar("current_catalog", [], name, (context) => context.session.database, stable),
  scalar("current_user", [], name, (context) => context.session.currentUser, stable),
  scalar("session_user", [], name, (context) => context.session.sessionUser, stable),
  scalar("current_role", [], name, (context) => context.session.currentUser, stable),
  scalar("user", [], name, (context) => context.session.currentUser, stable),
  scalar("current_query", [], text, (context) => statementContext(context).statementText, volatile),
  scalar("pg_backend_pid", [], int4, (context) => context.session.backendPid, stable),
  scalar(
    "pg_postmaster_start_time",
    [],
    timestamptz,
    (context) => statementContext(context).server.startedAt,
    stable,
  ),
  scalar(
    "pg_conf_load_time",
    [],
    timestamptz,
    (context) => statementContext(context).server.startedAt,
    stable,
  ),
  scalar("pg_is_in_recovery", [], bool, () => false, volatile),
  scalar(
    "pg_is_wal_replay_paused",
    [],
    bool,
    () => {
      throw new SqlError("object_not_in_prerequisite_state", "recovery is not in progress", {
        hint: "Recovery control functions can only be executed during recovery.",
      });
    },
    volatile,
  ),
  scalar(
    "txid_current",
    [],
    int8,
    (context) => statementContext(context).transactionNumber(),
    stable,
  ),
  scalar(
    "pg_current_xact_id",
    [],
    xid8,
    (context) => statementContext(context).transactionNumber(),
    stable,
  ),
  nullableScalar(
    "inet_server_port",
    [],
    int4,
    ({ session }) => session.reachedAt?.port ?? null,
    stable,
  ),
  nullableScalar(
    "inet_server_addr",
    [],
    inet,
    (context) => asInet(context.session.reachedAt?.address, context),
    stable,
  ),
  nullableScalar(
    "inet_client_addr",
    [],
    inet,
    (context) => asInet(context.session.client?.address, context),
    stable,
  ),
  nullableScalar(
    "inet_client_port",
    [],
    int4,
    ({ session }) => session.client?.port ?? null,
    stable,
  ),
  byExecutor("pg_cancel_backend", [int4], bool),
  byExecutor("pg_terminate_backend", [int4], bool),
  byExecutor("pg_terminate_backend", [int4, int8], bool),
  scalar(
    "current_setting",
    [text],
    text,
    (setting, context) => currentSetting(setting, false, context),
    stable,
  ),
  scalar(
    "current_setting",
    [text, bool],
    text,
    (setting, missingOk, context) => currentSetting(setting, missingOk, context),
    stable,
  ),
  nullableScalar(
    "set_config",
    [text, text, bool],
    text,
    (setting, value, isLocal, context) => {
      if (setting === null)
        throw new SqlError("null_value_not_allowed", "SET requires parameter name");
      const statement = statementContext(context);
      statement.setConfig(setting, value ?? undefined, isLocal === true);
      return statement.settings.show(setting) ?? "";
    },
    volatile,
  ),
  ...advisoryFunctions,
  ...notificationFunctions,
  byExecutor("pg_blocking_pids", [int4], typeOf(oids.int4Array)),
  byExecutor("pg_export_snapshot", [], text),
  byExecutor("pg_sleep", [float8], voidType),
  ...[
    byExecutor("pg_sleep_for", [interval], voidType),
    byExecutor("pg_sleep_until", [timestamptz], voidType),
    // Health checks ask every server for its lag. No node replays another's log, as no primary does.
    nullableScalar("pg_last_xact_replay_timestamp", [], timestamptz, () => null, volatile),
    nullableScalar("pg_last_wal_receive_lsn", [], typeOf(oids.pgLsn), () => null, volatile),
    nullableScalar("pg_last_wal_replay_lsn", [], typeOf(oids.pgLsn), () => null, volatile),
  ].map((fn) => ({ ...fn, sinceClusterVersion: 10 })),
];

function currentSetting(setting: string, missingOk: boolean, context: EvalContext): string | null {
  const value = statementContext(context).settings.show(setting);
  if (value !== undefined) return value;
  if (missingOk) return null;
  throw new SqlError("undefined_object", `unrecognized configuration parameter "${setting}"`);
}

function asInet(socketAddress: string | undefined, context: EvalContext): Datum {
  // The zone of a link-local address is no part of an inet.
  const [address] = socketAddress?.split("%") ?? [];
  return address === undefined ? null : parseText(inetOid, -1, address, context);
}
