import type { Cancel, Runtime } from "#runtime/ports.ts";

const dayMs = 24 * 3_600_000;
const warningMs = 14 * dayMs;

/**
 * Tells of the end of the node's certificate. Links between nodes outlive it, so nothing else shows it until they
 * break and cannot be made again. `expiresAtMs` is undefined without TLS.
 */
export function watchCertificate(
  { clock, log, metrics }: Runtime,
  expiresAtMs: (() => number) | undefined,
): Cancel {
  metrics.observeGauge(
    "certificate_expiry_time_seconds",
    "When the node's certificate expires, since 1970; 0 without TLS",
    () => (expiresAtMs?.() ?? 0) / 1_000,
  );
  if (expiresAtMs === undefined) return () => {};
  const look = (): void => {
    const leftMs = expiresAtMs() - clock.wallMs();
    const fields = { leftDays: Math.trunc(leftMs / dayMs) };
    const remedy = "put a renewed one into its file";
    if (leftMs <= 0) log.error(`the node's certificate has expired; ${remedy}`, fields);
    else if (leftMs < warningMs) log.warn(`the node's certificate expires soon; ${remedy}`, fields);
  };
  look();
  return clock.every(dayMs, look);
}
