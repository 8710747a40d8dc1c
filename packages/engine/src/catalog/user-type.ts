import type { TypeRefData } from "./type-ref.ts";
import type { EnumValues } from "#sql/types/format-settings.ts";

/** A type that a user has made. `id` is its descriptor's; the oids of the type and of its arrays follow from it. */
export type TypeDescriptor = EnumDescriptor | DomainDescriptor | CompositeDescriptor;

/** What all types that users make have. */
export interface TypeHead {
  readonly id: number;
  readonly schemaId: number;
  /** Denormalised for messages. */
  readonly schemaName: string;
  readonly name: string;
  readonly owner: string;
  readonly comment: string | undefined;
}

/** A type with rules. Its values are those of the type below it, and so are the columns that have it. */
export interface DomainDescriptor extends TypeHead {
  readonly kind: "domain";
  /** As declared: it may be a domain, or that of arrays of one. */
  readonly over: TypeRefData;
  /** Below all domains. */
  readonly base: TypeRefData;
  readonly notNull: boolean;
  /** SQL text, deparsed. Absent: that of the domain below, if it is over one. `noDefaultSql`: none at all. */
  readonly defaultSql?: string | undefined;
  readonly checks: readonly DomainCheck[];
}

/**
 * Keeps the default of the domain below away. Every release reads it as a default that gives NULL, and no user's DEFAULT is
 * stored in these words, since a NULL gets its type.
 */
export const noDefaultSql = "NULL";

/** The default that the catalogs show. */
export function shownDefault({ defaultSql }: DomainDescriptor): string | undefined {
  return defaultSql === noDefaultSql ? undefined : defaultSql;
}

export interface DomainCheck {
  readonly oid: number;
  readonly name: string;
  /** Over VALUE, deparsed. */
  readonly conditionSql: string;
  /** False: values from before the check were not looked at. */
  readonly validated: boolean;
  readonly comment?: string | undefined;
}

/** A type of rows. As in PostgreSQL, it is a relation as well, whose oid is `id`. */
export interface CompositeDescriptor extends TypeHead {
  readonly kind: "composite";
  /** In their order, which is that of the fields of values: new ones are the last. */
  readonly attributes: readonly AttributeDescriptor[];
  /** The highest id that an attribute has had. None is given out again. */
  readonly lastAttributeId: number;
}

export interface AttributeDescriptor {
  /** pg_attribute.attnum. */
  readonly id: number;
  readonly name: string;
  readonly type: TypeRefData;
  /** The oid of the domain whose rules its values keep, or of arrays of it. */
  readonly domain?: number | undefined;
  readonly comment?: string | undefined;
}

export interface EnumDescriptor extends TypeHead {
  readonly kind: "enum";
  /** In their order. None is ever removed. */
  readonly values: readonly EnumValueDescriptor[];
}

export interface EnumValueDescriptor {
  /** In pg_enum. */
  readonly oid: number;
  /** What rows and keys have (`sql/types/enum-rank.ts`). Never changes. */
  readonly rank: string;
  readonly label: string;
}

/** The labels of an enum by rank, and the ranks by label. */
export class EnumLabels implements EnumValues {
  readonly ranks: readonly string[];
  readonly #byRank: ReadonlyMap<string, string>;
  readonly #byLabel: ReadonlyMap<string, string>;

  constructor({ values }: EnumDescriptor) {
    this.ranks = values.map(({ rank }) => rank);
    this.#byRank = new Map(values.map(({ rank, label }) => [rank, label]));
    this.#byLabel = new Map(values.map(({ rank, label }) => [label, rank]));
  }

  labelOf(rank: string): string | undefined {
    return this.#byRank.get(rank);
  }

  rankOf(label: string): string | undefined {
    return this.#byLabel.get(label);
  }
}
