import { createHmac } from "node:crypto";
import type { TableSuccessor } from "#catalog/descriptor.ts";
import { indexContext } from "#sql/bind/index-context.ts";
import type { EvalContext } from "#sql/types/function.ts";

/**
 * What the conversions of one row are computed under: as the statement would do it, whoever does. Random numbers follow from the
 * successor's seed and the row's key, so that each writer of the row, and the job, get the same.
 */
export function conversionContext(
  { settings, seed }: TableSuccessor,
  { catalog }: EvalContext,
  keyOfRow: () => Uint8Array,
): EvalContext {
  const timestamp = BigInt(settings?.transactionTimestamp ?? 0);
  let taken = 0;
  const randomBytes = (length: number): Buffer => {
    const blocks: Buffer[] = [];
    for (let left = length; left > 0; left -= blockBytes) {
      const hash = createHmac("sha256", seed ?? "");
      blocks.push(hash.update(`${taken++} `).update(keyOfRow()).digest());
    }
    return Buffer.concat(blocks, length);
  };
  return {
    format: settings?.format ?? indexContext.format,
    catalog,
    transactionTimestamp: timestamp,
    statementTimestamp: timestamp,
    clockMicros: () => timestamp,
    random: () => randomBytes(6).readUIntBE(0, 6) / 2 ** 48,
    seedRandom: () => undefined,
    randomBytes,
    session: indexContext.session,
  };
}

const blockBytes = 32;
