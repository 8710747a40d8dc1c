import { defaultFormatSettings, emptyCatalogLookup } from "#sql/types/format-settings.ts";
import type { EvalContext } from "#sql/types/function.ts";

/**
 * What the expressions of indexes are computed under, whatever the settings of the session that changes a row: some
 * functions that count as immutable write numbers, dates or bytes as the session likes them, and the next session has to
 * find the entry again.
 */
export const indexContext: EvalContext = {
  format: defaultFormatSettings,
  catalog: emptyCatalogLookup,
  transactionTimestamp: 0n,
  statementTimestamp: 0n,
  clockMicros: () => 0n,
  random: () => 0,
  seedRandom: () => undefined,
  randomBytes: (length) => new Uint8Array(length),
  session: {
    currentUser: "",
    sessionUser: "",
    database: "",
    searchPath: [],
    backendPid: 0,
    applicationName: "",
  },
};
