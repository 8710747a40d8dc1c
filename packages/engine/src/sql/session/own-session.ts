import { roleName } from "#catalog/builtin-objects.ts";
import type { DatabaseDescriptor } from "#catalog/database.ts";
import type { SqlEngine } from "./engine.ts";
import { SqlSession } from "./session.ts";

/** A session without a client, for statements of the node's own. No list shows it. */
export function openOwnSession(engine: SqlEngine, { id, name }: DatabaseDescriptor): SqlSession {
  const options = {
    user: roleName,
    database: name,
    parameters: new Map<string, string>(),
    remoteAddress: "",
    remotePort: 0,
    processId: 0,
  };
  return new SqlSession(engine, options, { databaseId: id, closed: () => undefined });
}
