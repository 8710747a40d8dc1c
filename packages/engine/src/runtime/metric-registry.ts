import type {
  Counter,
  Gauge,
  Histogram,
  Labels,
  MetricFamily,
  MetricSample,
  MetricType,
  Metrics,
} from "./ports.ts";

/** One name on /metrics and its values of the moment. */
interface Metric {
  readonly name: string;
  readonly help: string;
  readonly type: MetricType;
  readonly gather?: MetricFamily["gather"];
  samples(): Iterable<MetricSample>;
}

/** After so long other work gets its turn. Looked at after a few lines: what one of them tells may have to be counted first. */
const sliceMs = 1;
const linesPerLook = 10;

/** How a registry shares the event loop. */
export interface Pace {
  monotonicMs(): number;
  /** Lets other work run in the middle of a long text. */
  yield(): Promise<void>;
}

const secondsBuckets: readonly number[] = [
  0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60,
];

const noLabels: Labels = {};

/**
 * The metrics of one node, and the text that Prometheus scrapes.
 *
 * - One name is one metric. Requesting a counter again returns the same one; observing again replaces the
 *   metric.
 * - Nothing is ever reset. Figures that are counted elsewhere are read when the metrics are read.
 */
export class MetricRegistry implements Metrics {
  readonly #metrics = new Map<string, Metric>();
  readonly #pace: Pace;
  /** How long writing the text has occupied the event loop: in total, and in the longest slice. */
  readonly #scrapes = { busyMs: 0, sliceMsMax: 0 };

  constructor(pace: Pace) {
    this.#pace = pace;
    this.observeCounter(
      "metrics_scrape_busy_seconds",
      "Time of the event loop that went into answering /metrics",
      () => this.#scrapes.busyMs / 1_000,
    );
    this.observeGauge(
      "metrics_scrape_slice_seconds_max",
      "The longest that /metrics has held the event loop at a stretch since the node started",
      () => this.#scrapes.sliceMsMax / 1_000,
    );
  }

  counter(name: string, help: string, labelNames: readonly string[] = []): Counter {
    return this.#findOrAdd(name, Values, () => new Values(name, help, "counter", labelNames));
  }

  gauge(name: string, help: string, labelNames: readonly string[] = []): Gauge {
    return this.#findOrAdd(name, Values, () => new Values(name, help, "gauge", labelNames));
  }

  histogram(
    name: string,
    help: string,
    options: { readonly labelNames?: readonly string[]; readonly buckets?: readonly number[] } = {},
  ): Histogram {
    const { labelNames = [], buckets = secondsBuckets } = options;
    return this.#findOrAdd(name, Buckets, () => new Buckets(name, help, labelNames, buckets));
  }

  observeGauge(name: string, help: string, read: () => number): void {
    this.#observe(name, help, "gauge", read);
  }

  observeCounter(name: string, help: string, read: () => number): void {
    this.#observe(name, help, "counter", read);
  }

  observeFamily(family: MetricFamily): void {
    const { name, help, type, label, flatName, gather } = family;
    const [before = "", after = ""] = flatName.split(/<\w+>/);
    this.#metrics.set(name, {
      name,
      help,
      type,
      gather,
      *samples() {
        for (const [member, value] of family.read()) {
          yield { name, type, labels: { [label]: member }, value };
        }
      },
    });
    // Without a type of its own: each member would need two more lines to say so.
    this.#metrics.set(flatName, {
      name: flatName,
      help: "",
      type,
      gather,
      *samples() {
        for (const [member, value] of family.read()) {
          yield { name: `${before}${nameOf(member)}${after}`, type, labels: noLabels, value };
        }
      },
    });
  }

  *samples(prefixes: readonly string[] = []): Iterable<MetricSample> {
    for (const metric of this.#metrics.values()) {
      if (!mayMatch(metric.name, prefixes)) continue;
      for (const sample of metric.samples()) {
        if (matches(sample.name, prefixes)) yield sample;
      }
    }
  }

  read(name: string): number | undefined {
    let sum: number | undefined;
    for (const sample of this.samples([name])) {
      if (sample.name === name) sum = (sum ?? 0) + sample.value;
    }
    return sum;
  }

  async render(write: (piece: string) => Promise<void> | undefined): Promise<void> {
    const pace = this.#pace;
    let startMs = pace.monotonicMs();
    let text = "";
    let lines = 0;
    const isSliceOver = () => pace.monotonicMs() - startMs >= sliceMs;
    const pause = async () => {
      const drained = write(text);
      text = "";
      this.#endSlice(startMs);
      await (drained ?? pace.yield());
      startMs = pace.monotonicMs();
    };
    for (const metric of this.#metrics.values()) {
      const { name, help, type } = metric;
      for (const _ of metric.gather?.() ?? []) if (isSliceOver()) await pause();
      if (help !== "") text += `# HELP ${name} ${escape(help)}\n# TYPE ${name} ${type}\n`;
      for (const sample of metric.samples()) {
        text += lineOf(sample);
        if (++lines % linesPerLook === 0 && isSliceOver()) await pause();
      }
    }
    const drained = write(text);
    this.#endSlice(startMs);
    await drained;
  }

  #endSlice(startMs: number): void {
    const elapsedMs = this.#pace.monotonicMs() - startMs;
    this.#scrapes.busyMs += elapsedMs;
    this.#scrapes.sliceMsMax = Math.max(this.#scrapes.sliceMsMax, elapsedMs);
  }

  #observe(name: string, help: string, type: "counter" | "gauge", read: () => number): void {
    this.#metrics.set(name, {
      name,
      help,
      type,
      *samples() {
        yield { name, type, labels: noLabels, value: read() };
      },
    });
  }

  #findOrAdd<Kind extends Metric>(
    name: string,
    kind: abstract new (...parts: never) => Kind,
    make: () => Kind,
  ): Kind {
    const found = this.#metrics.get(name);
    if (found instanceof kind) return found;
    const made = make();
    this.#metrics.set(name, made);
    return made;
  }
}

/** A counter or a gauge: a number for each combination of labels that was seen. */
class Values implements Metric, Counter, Gauge {
  readonly name: string;
  readonly help: string;
  readonly type: "counter" | "gauge";
  readonly #series: Series<{ value: number }>;

  constructor(
    name: string,
    help: string,
    type: "counter" | "gauge",
    labelNames: readonly string[],
  ) {
    this.name = name;
    this.help = help;
    this.type = type;
    this.#series = new Series(labelNames, () => ({ value: 0 }));
  }

  add(amount = 1, labels = noLabels): void {
    this.#series.of(labels).value += amount;
  }

  set(value: number, labels = noLabels): void {
    this.#series.of(labels).value = value;
  }

  *samples(): Iterable<MetricSample> {
    const { name, type } = this;
    for (const { labels, state } of this.#series.all) {
      yield { name, type, labels, value: state.value };
    }
  }
}

class Buckets implements Metric, Histogram {
  readonly name: string;
  readonly help: string;
  readonly type = "histogram";
  readonly #bounds: readonly number[];
  /** How many fell into each bucket alone; the last one has no bound. */
  readonly #series: Series<{ readonly counts: number[]; sum: number }>;

  constructor(
    name: string,
    help: string,
    labelNames: readonly string[],
    bounds: readonly number[],
  ) {
    this.name = name;
    this.help = help;
    this.#bounds = bounds;
    this.#series = new Series(labelNames, () => {
      return { counts: Array.from({ length: bounds.length + 1 }, () => 0), sum: 0 };
    });
  }

  observe(value: number, labels = noLabels): void {
    const state = this.#series.of(labels);
    let at = 0;
    while (at < this.#bounds.length && value > (this.#bounds[at] ?? Infinity)) at++;
    state.counts[at] = (state.counts[at] ?? 0) + 1;
    state.sum += value;
  }

  *samples(): Iterable<MetricSample> {
    const { name, type } = this;
    for (const { labels, state } of this.#series.all) {
      let count = 0;
      for (const [at, own] of state.counts.entries()) {
        count += own;
        const le = showNumber(this.#bounds[at] ?? Infinity);
        yield { name: `${name}_bucket`, type, labels: { ...labels, le }, value: count };
      }
      yield { name: `${name}_sum`, type, labels, value: state.sum };
      yield { name: `${name}_count`, type, labels, value: count };
    }
  }
}

/** The state of a metric for each combination of its labels. Without labels it exists from the start. */
class Series<State> {
  readonly #labelNames: readonly string[];
  readonly #make: () => State;
  readonly #byKey = new Map<string, { readonly labels: Labels; readonly state: State }>();

  constructor(labelNames: readonly string[], make: () => State) {
    this.#labelNames = labelNames;
    this.#make = make;
    if (labelNames.length === 0) this.of(noLabels);
  }

  get all() {
    return [...this.#byKey.values()];
  }

  of(labels: Labels): State {
    let key = "";
    for (const name of this.#labelNames) key += `${labels[name] ?? ""}\0`;
    const found = this.#byKey.get(key);
    if (found !== undefined) return found.state;
    const state = this.#make();
    this.#byKey.set(key, { labels: { ...labels }, state });
    return state;
  }
}

/** Cheap, before the values are read: a name with a member in it may match further than its beginning. */
function mayMatch(name: string, prefixes: readonly string[]): boolean {
  const known = name.split("<", 1)[0] ?? name;
  return (
    prefixes.length === 0 ||
    prefixes.some((prefix) => known.startsWith(prefix) || prefix.startsWith(known))
  );
}

function matches(name: string, prefixes: readonly string[]): boolean {
  return prefixes.length === 0 || prefixes.some((prefix) => name.startsWith(prefix));
}

/** A member as part of a name: `127.0.0.1:15051` is `127_0_0_1_15051`. */
function nameOf(member: string): string {
  return member.toLowerCase().replaceAll(/[^a-z0-9]/g, "_");
}

function lineOf({ name, labels, value }: MetricSample): string {
  let text = "";
  for (const label in labels) {
    text += `${text === "" ? "" : ","}${label}="${escapeLabel(labels[label] ?? "")}"`;
  }
  const series = text === "" ? name : `${name}{${text}}`;
  return `${series} ${showNumber(value)}\n`;
}

function showNumber(value: number): string {
  if (value === Infinity) return "+Inf";
  return value === -Infinity ? "-Inf" : String(value);
}

function escape(text: string): string {
  return text.replaceAll("\\", "\\\\").replaceAll("\n", "\\n");
}

function escapeLabel(text: string): string {
  return /["\\\n]/.test(text) ? escape(text).replaceAll('"', '\\"') : text;
}
