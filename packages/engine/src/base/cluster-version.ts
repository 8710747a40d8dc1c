import type { PackedTables, StorageFormat } from "./storage-format.ts";
import { version, type Release } from "./version.ts";

/**
 * The cluster's version says what its nodes write, on disk and to each other. It grows by one at a time, and only when an
 * operator finalises an upgrade. Until then, releases that know no later version serve the same data.
 *
 * - 1: as by 9a5605c.
 * - 2: stored versions end with a checksum, and replicas are compared.
 * - 3: the catalog has sequences, enum types, domains, composite types, views, extensions and several databases. Tables have
 *   foreign keys, deferrable constraints, generated columns and columns of new types, and can be temporary. Indexes have
 *   expressions, predicates, included columns, equal nulls, an order of their own and parts of values. There are jobs, and a
 *   request to ranges that only they send. Readers can have a range closed up to their snapshot.
 * - 4: intents that are laid together are stored together, and resolved by their span. Tables have statistics, which
 *   nodes tell each other of. Transactions can stage indexes. Columns can have the types of text search, stored expressions
 *   name the operators of citext, and jobs validate checks.
 * - 5: new rows that are neighbours are stored in packs. One job does any changes of a table together, and computes copies with
 *   enums, domains and random numbers.
 * - 6: a job may write a table's rows twice, with hidden columns in between. At its end it drops what a CASCADE takes, and changes
 *   the sequences of identities. Jobs build deferrable keys, and a foreign key says that a job still checks it.
 * - 7: a scan can carry a task, which its leaseholder does with the rows. A request to resolve intents says that somebody waits for it.
 * - 8: databases have settings. There is the extension pg_trgm, with its operators in stored expressions and its GIN indexes.
 * - 9: there are range types and the extension hstore. Stored expressions may call the input and output functions of types.
 *   An index keeps the method that it was declared with.
 * - 10: the counter of oids lies apart from the descriptors. Blocks count on schema changes to set fences.
 * - 11: a commit can decide a transaction that has intents in other ranges. One log entry cleans up after many transactions.
 * - 12: a schema change writes which records it has changed into a journal. A range lists the keys that were written in a stretch of
 *   time.
 * - 13: a transaction that goes through a large table has a job. A pack whose rows are all replaced moves to the history as it is.
 * - 14: the job of a statement has checkpoints, and takes staged indexes over. Their record outlasts the commit that publishes them.
 *   A range withholds promises before a schema change.
 * - 15: stored intents, and the records of ranges and of the node, have checksums.
 * - 16: a read or a lock can have its range closed for the replica on the asking node.
 * - 17: a request for locks can only look which of its keys others hold.
 * - 18: such a look also finds changed keys, and can lock the first free ones.
 * - 19: a table can be locked with a grace for its open writers.
 * - 20: the holder of an advisory lock confirms it, and reclaims it from a new leaseholder. A commit names row locks that must still stand.
 * - 21: a commit says that it rests on a row which its node has guessed.
 *
 * For a change of a format or message, add a version here, write the new form only where the cluster has reached it, tell
 * operators of it in admin-api's cluster-features.ts, and write its golden file (testing/golden/README.md).
 */
export const clusterVersionNewest = 21;

/** Of the descriptions of tables, in a new cluster. Clusters of before are migrated to it (sql/session/metadata-migrations.ts). */
export const metadataVersionNewest = 2;

/** The cluster versions that a program can serve. */
export interface ServedVersions {
  readonly release: string;
  readonly min: number;
  readonly max: number;
}

/** What this source can serve. A release may have been built to serve less. */
export function servedVersions(
  release: Pick<Release, "version" | "clusterVersionMax">,
): ServedVersions {
  const max = Math.min(clusterVersionNewest, release.clusterVersionMax ?? clusterVersionNewest);
  return { release: release.version, min: 1, max };
}

export const ownVersions: ServedVersions = servedVersions({ version });

/** How rows are stored at this version of the cluster. */
export function storageFormatAt(clusterVersion: number): StorageFormat {
  return clusterVersion >= 2 ? 2 : 1;
}

/** Where stores write packs at this version of the cluster. Nodes never send them to each other. */
export function packedTablesAt(clusterVersion: number): PackedTables {
  if (clusterVersion >= 13) return "both";
  return clusterVersion >= 5 ? "newest" : "none";
}

/** The first version of the cluster with this storage format: the two have the same number. */
export function clusterVersionWith(format: number): number {
  return format;
}
