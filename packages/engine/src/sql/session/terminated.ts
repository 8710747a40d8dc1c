import { SqlError } from "#base/errors.ts";

/** Somebody has ended this very session. Its client is told the same as when the node stops. */
export class Terminated extends SqlError {
  constructor() {
    super("admin_shutdown", "terminating connection due to administrator command");
  }
}
