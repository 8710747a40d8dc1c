/** What one plan node did, for EXPLAIN ANALYZE. Times are inclusive, in milliseconds. */
export interface NodeMeasure {
  startupMs: number;
  totalMs: number;
  rows: number;
  loops: number;
  rowsRemoved: number;
  /** Loops of an index scan that read the whole table instead. */
  wholeScans: number;
}
