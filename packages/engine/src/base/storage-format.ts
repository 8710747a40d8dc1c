/**
 * How the rows of a store are written. Each row says itself which it is, so both can be read at any time.
 *
 * - 1: as by 9a5605c.
 * - 2: versions end with a checksum. An older release refuses the folder.
 */
export type StorageFormat = 1 | 2;

export const storageFormatNewest: StorageFormat = 2;

/** Where a store may write packs (storage/pack.ts): nowhere, among the newest versions, or in the history as well. */
export type PackedTables = "none" | "newest" | "both";
