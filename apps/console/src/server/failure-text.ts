/** The message of a failed query has its parameters, such as a session's token, and lacks the reason. Errors that wrap it repeat that message. */
function findFailedQuery(error: unknown): (Error & { readonly query: unknown }) | undefined {
  if (!(error instanceof Error)) return undefined;
  return "query" in error && "params" in error ? error : findFailedQuery(error.cause);
}

/** What the log may say of an error. */
export function failureText(error: unknown, { withStack = false } = {}): string {
  const failed = findFailedQuery(error);
  if (failed !== undefined) {
    const reason = failed.cause instanceof Error ? failed.cause.message : "no reason is given";
    return `a query of the console's store failed (${reason}): ${String(failed.query)}`;
  }
  return (withStack && error instanceof Error ? error.stack : undefined) ?? String(error);
}
