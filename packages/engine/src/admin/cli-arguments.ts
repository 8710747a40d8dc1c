import { ownEntry } from "#base/own-entry.ts";
import { UsageError } from "./cli-world.ts";

/** What a flag takes: nothing, one value, or a value each of several times it may be given. */
export type FlagKind = "none" | "one" | "many";

export interface CommandForm {
  readonly name: string;
  /** One line. */
  readonly summary: string;
  /** What comes after the name, one line each. */
  readonly usage: readonly string[];
  readonly flags: Readonly<Record<string, FlagKind>>;
  /** What stands after the name without a flag, by the names under which it is read. */
  readonly operands?: readonly string[];
  /** What the flags mean and what the command answers. */
  readonly help: string;
  /** Has a plan: takes --yes, --plan, --reason, --actor and --wait. */
  readonly isAction: boolean;
}

/** Flags as they were given, by name without the dashes. */
export class GivenFlags {
  readonly #values: ReadonlyMap<string, readonly string[]>;

  constructor(values: ReadonlyMap<string, readonly string[]>) {
    this.#values = values;
  }

  has(name: string): boolean {
    return this.#values.has(name);
  }

  text(name: string): string | undefined {
    return this.#values.get(name)?.at(-1);
  }

  texts(name: string): readonly string[] {
    return this.#values.get(name) ?? [];
  }

  /** A number from 1 on. */
  id(name: string): number | undefined {
    const text = this.text(name);
    return text === undefined ? undefined : readId(name, text);
  }

  ids(name: string): readonly number[] {
    return this.texts(name).flatMap((text) => text.split(",").map((part) => readId(name, part)));
  }

  requireText(name: string): string {
    const text = this.text(name);
    if (text === undefined) throw new UsageError(`the ${name} is missing`);
    return text;
  }

  /** Of an option, where requireText is for operands. */
  requireOption(name: string): string {
    const text = this.text(name);
    if (text === undefined) throw new UsageError(`--${name} is missing`);
    return text;
  }

  requireId(name: string): number {
    const id = this.id(name);
    if (id === undefined) throw new UsageError(`--${name} is missing`);
    return id;
  }
}

function readId(name: string, text: string): number {
  const id = /^\d{1,15}$/.test(text.trim()) ? Number(text) : 0;
  if (id < 1) {
    throw new UsageError(`--${name} is ${JSON.stringify(text)}; expected a number from 1 on`);
  }
  return id;
}

export interface ReadArguments {
  readonly command: CommandForm | undefined;
  readonly flags: GivenFlags;
}

const commonFlags: CommandForm["flags"] = {
  target: "one",
  timeout: "one",
  ca: "one",
  cert: "one",
  key: "one",
  json: "none",
  help: "none",
  version: "none",
};

const actionFlags: CommandForm["flags"] = {
  yes: "none",
  plan: "one",
  reason: "one",
  actor: "one",
  wait: "none",
};

const shortForms: Readonly<Record<string, string>> = { "-h": "--help", "-V": "--version" };

/** Splits the words into a command and its flags, in any order. Throws UsageError. */
export function readArguments(
  words: readonly string[],
  commands: readonly CommandForm[],
): ReadArguments {
  const { command, operands } = findCommand(words, commands);
  const known = {
    ...commonFlags,
    ...(command?.isAction === true ? actionFlags : {}),
    ...command?.flags,
  };
  const values = new Map<string, string[]>(
    operands.map((word, at) => [command?.operands?.[at] ?? "", [word]]),
  );
  for (let at = 0; at < words.length; at++) {
    const word = ownEntry(shortForms, words[at] ?? "") ?? words[at] ?? "";
    if (word === "help") values.set("help", []);
    if (!word.startsWith("-")) continue;
    const [written = "", ...rest] = word.split("=");
    const name = written.replace(/^--/, "");
    const kind = written.startsWith("--") ? ownEntry(known, name) : undefined;
    if (kind === undefined) {
      const where = command === undefined ? "" : ` of ${command.name}`;
      throw new UsageError(`${written} is not an option${where}`);
    }
    const before = values.get(name) ?? [];
    if (kind === "none") {
      if (rest.length > 0) throw new UsageError(`--${name} takes no value`);
      values.set(name, before);
      continue;
    }
    const value = rest.length > 0 ? rest.join("=") : words[++at];
    if (value === undefined || value === "") throw new UsageError(`--${name} needs a value`);
    if (kind === "one" && before.length > 0) throw new UsageError(`--${name} is given twice`);
    values.set(name, [...before, value]);
  }
  return { command, flags: new GivenFlags(values) };
}

/** The first word that is neither a flag nor a flag's value, and those of its kind that follow it. */
function findCommand(
  words: readonly string[],
  commands: readonly CommandForm[],
): { readonly command: CommandForm | undefined; readonly operands: readonly string[] } {
  const flags = [commonFlags, actionFlags, ...commands.map((command) => command.flags)].flatMap(
    (some) => Object.entries(some),
  );
  const options = new Set(flags.map(([name]) => `--${name}`));
  const takesValue = new Set(flags.flatMap(([name, kind]) => (kind === "none" ? [] : `--${name}`)));
  const operands: string[] = [];
  let found: CommandForm | undefined;
  for (let at = 0; at < words.length; at++) {
    const word = words[at] ?? "";
    if (word.startsWith("-")) {
      if (takesValue.has(word)) at += 1;
      continue;
    }
    if (word === "help") continue;
    if (found !== undefined && operands.length < (found.operands?.length ?? 0)) {
      operands.push(word);
      continue;
    }
    if (found !== undefined) {
      const before = words[at - 1] ?? "";
      // It is the value of an option that is misspelt, and that is what to complain about.
      if (/^--[^=]+$/.test(before) && !options.has(before)) continue;
      const isCommand = commands.some(({ name }) => name === word);
      throw new UsageError(
        isCommand
          ? `one command at a time: ${found.name} or ${word}`
          : `${found.name} does not know what "${word}" is: say it with one of its options`,
      );
    }
    found = commands.find(({ name }) => name === word);
    if (found === undefined) throw new UsageError(`${word} is not a command`);
  }
  return { command: found, operands };
}
