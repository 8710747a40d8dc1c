import { SqlError } from "#base/errors.ts";
import {
  isBefore,
  laterTimestamp,
  logicalMax,
  showTimestamp,
  wallMsMax,
  type Timestamp,
} from "#base/hlc.ts";
import { postgresEpochMicros } from "#sql/execute/statement-context.ts";
import type { SystemTime } from "#sql/parse/system-time.ts";
import { parseTimestamptz } from "#sql/types/datetime-parse.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import { intervalEpochMicros } from "#sql/types/interval-arithmetic.ts";
import { parseInterval } from "#sql/types/interval-parse.ts";

/**
 * How far back a read must be so that any replica can answer it: the lag of closed timestamps, plus a second
 * for messages on their way.
 */
export const followerReadLagMs = 4_200;

export interface SystemTimeContext {
  /** The node's hybrid clock. */
  readonly now: Timestamp;
  /** Set while the catalog, which each statement reads, has no majority: the newest time that this node serves by itself. */
  readonly newestServed: Timestamp | undefined;
  /** When the statement came, microseconds since 2000-01-01 UTC; intervals count from here. */
  readonly statementTimestamp: bigint;
  readonly input: InputContext;
}

/**
 * The snapshot that AS OF SYSTEM TIME asks for. Errors: 22023 for a time in the future, 22007 and
 * 22008 for what is no time at all.
 */
export function resolveSystemTime(systemTime: SystemTime, context: SystemTimeContext): Timestamp {
  const { now, newestServed } = context;
  const usual = atMs(now.wallMs - followerReadLagMs);
  const followerRead = newestServed && isBefore(newestServed, usual) ? newestServed : usual;
  switch (systemTime.kind) {
    case "exact":
      return pastOnly(readExact(systemTime.text, context), context.now, systemTime.text);
    case "followerRead":
      return followerRead;
    case "atLeast": {
      const earliest = readExact(systemTime.text, context);
      return laterTimestamp(followerRead, pastOnly(earliest, context.now, systemTime.text));
    }
    case "maxStaleness": {
      const micros = intervalEpochMicros(parseInterval(systemTime.text));
      if (micros <= 0n) {
        throw new SqlError(
          "invalid_parameter_value",
          `with_max_staleness needs an interval above zero, not '${systemTime.text}'`,
        );
      }
      return laterTimestamp(followerRead, fromMicros(context.statementTimestamp - micros));
    }
  }
}

/** What to tell a client that has left the time to the node, and gets an earlier one than usual. */
export function stalenessWarning(
  { kind }: SystemTime,
  asOf: Timestamp,
  { now }: SystemTimeContext,
): string | undefined {
  const ageMs = now.wallMs - asOf.wallMs;
  if (kind === "exact" || ageMs <= followerReadLagMs) return undefined;
  const seconds = Math.ceil(ageMs / 1_000);
  return `this node reaches no majority, and reads the data of ${seconds} seconds ago (AS OF SYSTEM TIME '${showTimestamp(asOf)}')`;
}

/** A hybrid timestamp, an interval relative to the statement, or a time. */
function readExact(text: string, context: SystemTimeContext): Timestamp {
  const hybrid = /^(\d{10,15}|\d{1,15}(?=\.))(?:\.(\d{1,6}))?$/.exec(text.trim());
  if (hybrid !== null) {
    const wallMs = Number(hybrid[1]);
    const logical = Number(hybrid[2] ?? 0);
    if (wallMs > wallMsMax || logical > logicalMax) {
      throw new SqlError("datetime_field_overflow", `timestamp out of range: "${text}"`);
    }
    return { wallMs, logical };
  }
  if (/^\s*[-+]/.test(text)) {
    const micros = intervalEpochMicros(parseInterval(text));
    return fromMicros(context.statementTimestamp + micros);
  }
  return fromMicros(parseTimestamptz(text, context.input));
}

function pastOnly(timestamp: Timestamp, now: Timestamp, text: string): Timestamp {
  if (isBefore(timestamp, now)) return timestamp;
  throw new SqlError(
    "invalid_parameter_value",
    `AS OF SYSTEM TIME '${text}' does not lie in the past`,
    { hint: "Write a time before now, such as '-1s'." },
  );
}

function fromMicros(sinceEpoch: bigint): Timestamp {
  const unixMicros = sinceEpoch + postgresEpochMicros;
  return atMs(Number(unixMicros / 1_000n));
}

/** The first instant of the millisecond. */
function atMs(wallMs: number): Timestamp {
  return { wallMs: Math.min(Math.max(wallMs, 0), wallMsMax), logical: 0 };
}
