import { RingBuffer } from "#base/ring-buffer.ts";
import { pino, type DestinationStream, type Logger } from "pino";
import type { KnobValues } from "#base/knobs.ts";
import type { Log, LogFields } from "#runtime/ports.ts";
import { LogOutput } from "./log-output.ts";

const levels = ["trace", "debug", "info", "warn", "error", "silent"] as const;

/** Looked at with each line, since it may change. */
type Threshold = Pick<KnobValues, "logLevel">;

/** What each line has from pino. */
const lineKeys = ["level", "time", "message"] as const;
const recentMax = 10;
const recentLengthMax = 400;

/**
 * Writes one JSON object per line. Keys are unique within a line, because JSON readers only keep the last duplicate.
 */
export class PinoLog implements Log {
  readonly #logger: Logger;
  readonly #threshold: Threshold;
  /** Keys that every line has. */
  readonly #taken: ReadonlySet<string>;
  readonly #recent: RingBuffer<string>;

  private constructor(
    logger: Logger,
    threshold: Threshold,
    taken: ReadonlySet<string>,
    recent: RingBuffer<string>,
  ) {
    this.#logger = logger;
    this.#threshold = threshold;
    this.#taken = taken;
    this.#recent = recent;
  }

  /** The latest warnings and errors, the oldest first, in a line each. */
  get recent(): readonly string[] {
    return [...this.#recent];
  }

  /** `destination` is standard error when left out. */
  static open(options: {
    readonly knobs: Threshold;
    readonly destination?: DestinationStream | undefined;
    readonly fields?: LogFields;
  }): PinoLog {
    const stream =
      options.destination ??
      new LogOutput(process.stderr, (lostCount) => {
        log.warn("lines of this log could not be written", { lostCount });
      });
    const log: PinoLog = new PinoLog(
      pino(
        {
          level: "trace",
          base: options.fields ?? null,
          messageKey: "message",
          timestamp: pino.stdTimeFunctions.isoTime,
          formatters: { level: (level) => ({ level }) },
          serializers: { error: pino.stdSerializers.err, cause: pino.stdSerializers.err },
        },
        stream,
      ),
      options.knobs,
      new Set([...lineKeys, ...Object.keys(options.fields ?? {})]),
      new RingBuffer(recentMax),
    );
    return log;
  }

  trace(message: string, fields: LogFields = {}): void {
    this.#write("trace", message, fields);
  }

  debug(message: string, fields: LogFields = {}): void {
    this.#write("debug", message, fields);
  }

  info(message: string, fields: LogFields = {}): void {
    this.#write("info", message, fields);
  }

  warn(message: string, fields: LogFields = {}): void {
    this.#write("warn", message, fields);
  }

  error(message: string, fields: LogFields = {}): void {
    this.#write("error", message, fields);
  }

  child(fields: LogFields): Log {
    const own = this.#distinct(fields);
    const taken = new Set([...this.#taken, ...Object.keys(own)]);
    return new PinoLog(this.#logger.child(own), this.#threshold, taken, this.#recent);
  }

  #write(
    level: Exclude<(typeof levels)[number], "silent">,
    message: string,
    fields: LogFields,
  ): void {
    if (levels.indexOf(level) < levels.indexOf(this.#threshold.logLevel)) return;
    this.#logger[level](this.#distinct(fields), message);
    if (level === "warn" || level === "error") this.#recent.add(lineOf(level, message, fields));
  }

  /** Renames a field that would duplicate one of the line's own keys. */
  #distinct(fields: LogFields): LogFields {
    if (!Object.keys(fields).some((key) => this.#taken.has(key))) return fields;
    return Object.fromEntries(
      Object.entries(fields).map(([key, value]) => [
        this.#taken.has(key) ? `fields.${key}` : key,
        value,
      ]),
    );
  }
}

/** A line for people: time, message, and the fields with simple values. */
function lineOf(level: string, message: string, fields: LogFields): string {
  const plain = Object.entries(fields).flatMap(([name, value]) => {
    if (value instanceof Error) return `${name}=${value.message}`;
    return typeof value === "object" || value === undefined ? [] : `${name}=${String(value)}`;
  });
  const line = [new Date().toISOString(), level, message, ...plain].join(" ");
  return line.replaceAll(/\s+/g, " ").slice(0, recentLengthMax);
}
