import { SqlError } from "#base/errors.ts";
import { ownEntry } from "#base/own-entry.ts";

/** How the text of one setting is read, and in which form it is kept and shown. */
export interface SettingType {
  /** pg_settings.vartype. */
  readonly name: "bool" | "integer" | "real" | "string" | "enum";
  readonly unit?: string;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly choices?: readonly string[];
  /** The kept form; 22023 when the text is no value of this setting. */
  normalise(name: string, text: string, current: string): string;
  /** The kept form as SHOW prints it. */
  show(value: string): string;
}

function asIs(value: string): string {
  return value;
}

export function invalidValue(name: string, text: string, hint?: string): SqlError {
  return new SqlError(
    "invalid_parameter_value",
    `invalid value for parameter "${name}": "${text}"`,
    { hint },
  );
}

export const booleanType: SettingType = {
  name: "bool",
  normalise(name, text) {
    const value = parseBoolean(text);
    if (value === undefined) {
      throw new SqlError("invalid_parameter_value", `parameter "${name}" requires a Boolean value`);
    }
    return value ? "on" : "off";
  },
  show: asIs,
};

/** on, off, and unique prefixes of true, false, yes, no; 1 and 0. */
export function parseBoolean(text: string): boolean | undefined {
  const word = text.toLowerCase();
  if (word === "on" || word === "1") return true;
  if (word === "of" || word === "off" || word === "0") return false;
  if (word === "") return undefined;
  if ("true".startsWith(word) || "yes".startsWith(word)) return true;
  if ("false".startsWith(word) || "no".startsWith(word)) return false;
  return undefined;
}

/** Seconds, milliseconds or kilobytes per unit that a value may be written with. */
const unitScales: Readonly<Record<string, Readonly<Record<string, number>>>> = {
  s: { us: 0.000_001, ms: 0.001, s: 1, min: 60, h: 3_600, d: 86_400 },
  ms: { us: 0.001, ms: 1, s: 1_000, min: 60_000, h: 3_600_000, d: 86_400_000 },
  B: { B: 1, kB: 1024, MB: 1024 ** 2, GB: 1024 ** 3, TB: 1024 ** 4 },
  kB: { B: 1 / 1024, kB: 1, MB: 1024, GB: 1024 ** 2, TB: 1024 ** 3 },
  "8kB": { B: 1 / 8192, kB: 1 / 8, MB: 128, GB: 128 * 1024, TB: 128 * 1024 ** 2 },
};

/** The value in the largest unit that takes a whole number of them. */
function withUnit(value: string, unit: string | undefined): string {
  const number = Number(value);
  const scales = unit === undefined ? undefined : unitScales[unit];
  if (scales === undefined || number <= 0) return value;
  let best = Object.keys(scales)[0] ?? "";
  for (const [word, scale] of Object.entries(scales)) {
    const count = number / scale;
    if (Math.abs(Math.round(count) / count - 1) <= 1e-8) best = word;
  }
  return `${Number((number / (scales[best] ?? 1)).toPrecision(15))}${best}`;
}

export function integerType(options: {
  readonly minimum: number;
  readonly maximum: number;
  readonly unit?: "s" | "ms" | "B" | "kB" | "8kB";
}): SettingType {
  const { minimum, maximum, unit } = options;
  const scales = unit === undefined ? undefined : unitScales[unit];
  return {
    name: "integer",
    ...(unit === undefined ? {} : { unit }),
    minimum,
    maximum,
    normalise(name, text) {
      const match = /^\s*([+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?)\s*([A-Za-z]*)$/.exec(
        text.trimEnd(),
      );
      const given = match?.[2] ?? "";
      const scale = given === "" ? 1 : ownEntry(scales ?? {}, given);
      if (match === null || scale === undefined) {
        const words = scales === undefined ? "" : Object.keys(scales).map((word) => `"${word}"`);
        throw invalidValue(
          name,
          text,
          scales === undefined || match === null
            ? undefined
            : `Valid units for this parameter are ${listOf([...words])}.`,
        );
      }
      const value = Math.round(Number(match[1]) * scale);
      const suffix = unit === undefined ? "" : ` ${unit}`;
      if (value < minimum || value > maximum) {
        throw new SqlError(
          "invalid_parameter_value",
          `${value}${suffix} is outside the valid range for parameter "${name}" (${minimum} .. ${maximum})`,
        );
      }
      return String(value);
    },
    show: (value) => withUnit(value, unit),
  };
}

function listOf(words: readonly string[]): string {
  const last = words.at(-1) ?? "";
  return words.length < 2 ? last : `${words.slice(0, -1).join(", ")}, and ${last}`;
}

/** PostgreSQL shows six digits. */
function shownBound(bound: number): string {
  return bound === Number.MAX_VALUE ? "1.79769e+308" : String(bound);
}

export function realType(options: {
  readonly minimum: number;
  readonly maximum: number;
  readonly unit?: "ms";
}): SettingType {
  const { unit } = options;
  return {
    name: "real",
    ...options,
    normalise(name, text) {
      const match = /^(.*[^A-Za-z]|)([A-Za-z]{0,3})$/s.exec(text.trim());
      const scale = unit === undefined ? undefined : unitScales[unit]?.[match?.[2] ?? ""];
      const value = scale === undefined ? Number(text) : Number(match?.[1]) * scale;
      if (text.trim() === "" || Number.isNaN(value)) throw invalidValue(name, text);
      if (value < options.minimum || value > options.maximum) {
        const suffix = unit === undefined ? "" : ` ${unit}`;
        throw new SqlError(
          "invalid_parameter_value",
          `${value}${suffix} is outside the valid range for parameter "${name}" (${options.minimum} .. ${shownBound(options.maximum)})`,
        );
      }
      return String(value);
    },
    show: (value) => withUnit(value, unit),
  };
}

/** What stands for on and off where a setting has other values too. */
export const switchWords: Readonly<Record<string, string>> = {
  true: "on",
  yes: "on",
  1: "on",
  false: "off",
  no: "off",
  0: "off",
};

/** One of the words; `aliases` are accepted and kept as the word they stand for. */
export function enumType(
  choices: readonly string[],
  aliases: Readonly<Record<string, string>> = {},
): SettingType {
  return {
    name: "enum",
    choices,
    normalise(name, text) {
      const word = text.toLowerCase();
      const found =
        choices.find((choice) => choice.toLowerCase() === word) ??
        ownEntry(aliases, word) ??
        (choices.includes("on") && choices.includes("off")
          ? ownEntry(switchWords, word)
          : undefined);
      if (found === undefined) {
        throw invalidValue(name, text, `Available values: ${choices.join(", ")}.`);
      }
      return found;
    },
    show: asIs,
  };
}

export const stringType: SettingType = {
  name: "string",
  normalise: (_name, text) => text,
  show: asIs,
};

/** A string that some function must accept and put into its kept form. */
export function checkedString(
  check: (name: string, text: string, current: string) => string,
): SettingType {
  return { name: "string", normalise: check, show: asIs };
}
