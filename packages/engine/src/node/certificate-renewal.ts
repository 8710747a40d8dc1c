import type { Cancel, Clock } from "#runtime/ports.ts";
import type { SecretFiles } from "./secret-files.ts";

const lookEveryMs = 10_000;

/** Where the outcome of a changed file is told. */
export interface RenewalLog {
  info(line: string): void;
  warn(line: string): void;
}

/** Takes renewed certificates from their files. What renews them, such as a mounted secret, may have no way to send a signal. */
export function takeRenewals(
  clock: Pick<Clock, "every">,
  secrets: Pick<SecretFiles, "tls" | "renew">,
  log: RenewalLog,
): Cancel {
  if (secrets.tls === undefined) return () => {};
  let isLooking = false;
  let problem: string | undefined;
  let timesSeen = 0;
  const look = async (): Promise<void> => {
    try {
      if (await secrets.renew()) log.info("the TLS files have changed; new connections use them");
      problem = undefined;
    } catch (error) {
      const found = error instanceof Error ? error.message : String(error);
      timesSeen = found === problem ? timesSeen + 1 : 1;
      problem = found;
      // The first look may have come between the writes of a certificate and its key.
      if (timesSeen === 2) log.warn(`the changed TLS files are not used: ${found}`);
    } finally {
      isLooking = false;
    }
  };
  return clock.every(lookEveryMs, () => {
    if (isLooking) return;
    isLooking = true;
    void look();
  });
}
