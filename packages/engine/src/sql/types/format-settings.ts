import type { Steps } from "#base/steps.ts";
import type { Datum } from "./datum.ts";
import type { NamedFunction } from "./io-functions.ts";

/** The session settings that input and output of values depend on. */
export interface FormatSettings {
  readonly dateStyle: DateStyle;
  readonly intervalStyle: IntervalStyle;
  /** An IANA name, a POSIX zone or `UTC`; see time-zone.ts. */
  readonly timeZone: string;
  readonly byteaOutput: "hex" | "escape";
  readonly extraFloatDigits: number;
}

export interface DateStyle {
  readonly format: "ISO" | "SQL" | "Postgres" | "German";
  readonly order: "MDY" | "DMY" | "YMD";
}

export type IntervalStyle = "postgres" | "postgres_verbose" | "sql_standard" | "iso_8601";

export const defaultFormatSettings: FormatSettings = {
  dateStyle: { format: "ISO", order: "MDY" },
  intervalStyle: "postgres",
  timeZone: "UTC",
  byteaOutput: "hex",
  extraFloatDigits: 1,
};

/** Names and oids of objects, for the reg… types. Lookups follow the session's search path. */
export interface CatalogLookup {
  /** The relation a possibly qualified name means. */
  findRelation(nameParts: readonly string[]): number | undefined;
  /** The relation's name as regclass shows it: qualified when not visible, quoted when needed. */
  relationName(oid: number): string | undefined;
  findNamespace(name: string): number | undefined;
  namespaceName(oid: number): string | undefined;
  findRole(name: string): number | undefined;
  roleName(oid: number): string | undefined;
  /** A type that is not built in, or that of arrays of it: one that a user has made, or that of a relation's rows. */
  findType(nameParts: readonly string[], isArray: boolean): number | undefined;
  typeName(oid: number): string | undefined;
  /** Undefined: there is no such enum. */
  enumValues(typeOid: number): EnumValues | undefined;
  /** The attributes of a composite type, in order. Undefined: there is no such type. */
  attributes(typeOid: number): readonly Attribute[] | undefined;
  /** What to write before a function that only an extension has, if the search path does not lead to it: `public.`. */
  functionPrefix(name: string): string;
  /** Every function of the name. */
  findFunctions(name: string): readonly NamedFunction[];
  functionByOid(oid: number): NamedFunction | undefined;
}

export interface Attribute {
  readonly name: string;
  readonly typeOid: number;
  readonly typmod: number;
  /** The oid of the domain that it has, or of arrays of it. */
  readonly domain?: number | undefined;
}

/** The values of an enum: datums are their ranks, which `enum-rank.ts` explains. */
export interface EnumValues {
  /** In order. */
  readonly ranks: readonly string[];
  rankOf(label: string): string | undefined;
  labelOf(rank: string): string | undefined;
}

/** What reading a value from text may need: 'now' needs a time, 'orders'::regclass a catalog. */
export interface InputContext {
  readonly format: FormatSettings;
  /** Start of the transaction, microseconds since 2000-01-01 UTC. */
  readonly transactionTimestamp: bigint;
  readonly catalog: CatalogLookup;
  /** The text is part of a stored expression, which has values of enums by their ranks: labels may change. */
  readonly isStored?: boolean;
  /**
   * 23502 and 23514 for a value that the domain, or that of arrays of it, does not have. Absent: the value has been
   * looked at before, as those of stored expressions have.
   */
  requireDomain?(domainOid: number, datum: Datum): void;
  /** Does the same and gives undefined if that is quick; otherwise it gives the steps that do it. */
  domainSteps?(domainOid: number, datum: Datum): Steps<void> | undefined;
}

/** For places that have no catalog, such as tests and background readers. */
export const emptyCatalogLookup: CatalogLookup = {
  findRelation: () => undefined,
  relationName: () => undefined,
  findNamespace: () => undefined,
  namespaceName: () => undefined,
  findRole: () => undefined,
  roleName: () => undefined,
  findType: () => undefined,
  typeName: () => undefined,
  enumValues: () => undefined,
  attributes: () => undefined,
  functionPrefix: () => "",
  findFunctions: () => [],
  functionByOid: () => undefined,
};
