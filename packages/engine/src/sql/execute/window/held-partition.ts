import type { Row } from "#sql/types/datum.ts";
import type { RowsBefore } from "#sql/types/function.ts";
import type { PeerGroups } from "./window-frame.ts";

/**
 * The rows of a partition that are in memory, in their order: all that have come so far, but for those that `drop` has taken
 * from the front. Places count from the first row that is left.
 */
export class HeldPartition implements PeerGroups {
  rows: Row[] = [];
  group: number[] = [];
  groupStart: number[] = [];
  before: RowsBefore = noRows;
  /** So many of the rows have been given out. */
  doneCount = 0;

  add(row: Row, isPeerOfLast: boolean): void {
    if (!isPeerOfLast) this.groupStart.push(this.rows.length);
    this.group.push(this.groupStart.length - 1);
    this.rows.push(row);
  }

  /** Of the rows that are done. One row at least stays. */
  drop(count: number): void {
    const groups = this.group[count] ?? 0;
    const { before } = this;
    this.before = {
      rows: before.rows + count,
      groups: before.groups + groups,
      peers: count - (this.groupStart[groups] ?? 0) + (groups === 0 ? before.peers : 0),
    };
    this.rows = this.rows.slice(count);
    this.group = this.group.slice(count).map((number) => number - groups);
    this.groupStart = this.groupStart.slice(groups).map((start) => Math.max(0, start - count));
    this.doneCount -= count;
  }
}

const noRows: RowsBefore = { rows: 0, groups: 0, peers: 0 };
