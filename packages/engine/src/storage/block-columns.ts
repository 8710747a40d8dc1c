/** One column of a block of rows, in their order. What is in it is known to its extractor alone. */
export interface BlockColumn {
  /** About what it takes in memory. */
  readonly bytes: number;
}

/** Rows that follow each other in key order, a column at a time. */
export interface RowBlock {
  readonly rowCount: number;
  /** As the extractor names them. */
  readonly columns: readonly BlockColumn[];
  /** Few rows had to be read for it, or none. */
  readonly isKept?: boolean;
}

/** Makes columns of rows while a scan reads them, so that no row is copied. */
export interface RowExtractor {
  /** Of unchanged rows, a column of the same name is the same, whoever extracts it. */
  readonly names: readonly string[];
  /**
   * The scan begins and ends wherever its statement says. Its blocks are kept only if they are full and take no other's place: otherwise such
   * scans would cut a table into ever smaller ones.
   */
  readonly isPartial?: boolean;
  /** Its columns are for this scan alone: it finds no kept block, and leaves none. */
  readonly isTransient?: boolean;
  /** So many more blocks may come with one that is kept, if they are kept, too. A request takes longer than to filter a block. */
  readonly followingMax?: number;
  /** Begins a block with the columns at these places of `names`. */
  begin(places: readonly number[]): BlockBuilder;
  /** A new column of pieces of two others, for the name at this place. */
  splice(place: number, splice: Splice): BlockColumn;
  /** The same values in fewer bytes, if it can. Such a column may come back wherever another does, and takes longer to read. */
  compress?(column: BlockColumn): BlockColumn;
}

/** The rows [from, to) of a block as it was, or of those that were read anew. */
export interface Piece {
  readonly source: "old" | "fresh";
  readonly from: number;
  readonly to: number;
}

export interface Splice<Source = BlockColumn> extends Readonly<Record<Piece["source"], Source>> {
  readonly pieces: readonly Piece[];
  /** Of all pieces. */
  readonly rowCount: number;
}

export interface BlockBuilder {
  /** A row's value lies in `bytes` from `start` to `end`. Both arrays are only lent. */
  add(key: Uint8Array, bytes: Uint8Array, start: number, end: number): void;
  finish(): readonly BlockColumn[];
}
