/** Something that the nodes do from a version of the cluster on, and that no release from before can read. */
export interface ClusterFeature {
  readonly clusterVersion: number;
  readonly name: string;
  /** One plain sentence for operators. */
  readonly sentence: string;
}

/** In the order of their versions. */
const clusterFeatures: readonly ClusterFeature[] = [
  {
    clusterVersion: 2,
    name: "Checksums",
    sentence:
      "Every stored row has a checksum, so a row that a disk has changed is found when it is read.",
  },
  {
    clusterVersion: 2,
    name: "Comparison of replicas",
    sentence:
      "Once a day the replicas of each shard are compared, and one that differs from the majority gets its data again.",
  },
  {
    clusterVersion: 3,
    name: "Foreign keys",
    sentence: "Tables can refer to each other with FOREIGN KEY, and every node checks it.",
  },
  {
    clusterVersion: 3,
    name: "Indexes on expressions and parts of tables",
    sentence: "CREATE INDEX takes expressions and a WHERE clause.",
  },
  {
    clusterVersion: 3,
    name: "Indexes on parts of values",
    sentence: "GIN indexes find rows by elements of arrays and by parts of jsonb documents.",
  },
  {
    clusterVersion: 3,
    name: "Generated columns",
    sentence: "Tables can have columns that are computed from others and stored.",
  },
  {
    clusterVersion: 3,
    name: "Sequences",
    sentence: "CREATE SEQUENCE, serial and identity columns number rows by themselves.",
  },
  {
    clusterVersion: 3,
    name: "Enum types",
    sentence: "CREATE TYPE … AS ENUM makes types whose values have names and an order.",
  },
  {
    clusterVersion: 3,
    name: "Domains",
    sentence: "CREATE DOMAIN makes types with rules of their own for values.",
  },
  {
    clusterVersion: 3,
    name: "Composite types",
    sentence: "CREATE TYPE … AS makes types of rows, which one column can hold.",
  },
  {
    clusterVersion: 3,
    name: "More types of columns",
    sentence:
      "Tables can have columns of money, network addresses, times with a zone, points, bit strings and JSON paths.",
  },
  {
    clusterVersion: 3,
    name: "Views",
    sentence: "CREATE VIEW names queries, and materialized views keep their rows.",
  },
  {
    clusterVersion: 3,
    name: "Temporary tables",
    sentence: "Sessions can have tables of their own, which go when the session ends.",
  },
  {
    clusterVersion: 3,
    name: "Extensions",
    sentence: "CREATE EXTENSION brings what uuid-ossp, pgcrypto and citext have.",
  },
  {
    clusterVersion: 3,
    name: "Jobs",
    sentence:
      "Large tables get indexes, constraints and changed columns while clients go on writing to them.",
  },
  {
    clusterVersion: 3,
    name: "Several databases",
    sentence: "CREATE DATABASE makes databases with schemas and tables of their own.",
  },
  {
    clusterVersion: 3,
    name: "Long scans beside the client",
    sentence:
      "A long scan reads the replica on its client's node, so that its rows need not come from another.",
  },
  {
    clusterVersion: 4,
    name: "Faster loads",
    sentence: "Replicas take the rows of COPY and other large inserts in by the hundred.",
  },
  {
    clusterVersion: 4,
    name: "Statistics of tables",
    sentence:
      "Queries are planned by what ANALYZE, and the nodes by themselves, find in the tables.",
  },
  {
    clusterVersion: 4,
    name: "Migrations of large tables",
    sentence: "Schema changes inside a transaction block work on tables of any size.",
  },
  {
    clusterVersion: 4,
    name: "Columns for text search",
    sentence: "Tables can have columns of tsvector and tsquery, and GIN indexes on them.",
  },
  {
    clusterVersion: 5,
    name: "Packed rows",
    sentence: "Loaded rows and new indexes take less room on the disk, and less time to store.",
  },
  {
    clusterVersion: 5,
    name: "More changes as jobs",
    sentence:
      "Clients go on writing while one ALTER TABLE changes several columns and constraints of a large table.",
  },
  {
    clusterVersion: 6,
    name: "More changes of keys as jobs",
    sentence:
      "Clients go on writing while a large table gets a numbered or deferrable key, or loses its primary key.",
  },
  {
    clusterVersion: 7,
    name: "Queries on several nodes",
    sentence:
      "A query over a whole table is filtered and added up by the nodes that lead its shards, several at a time.",
  },
  {
    clusterVersion: 8,
    name: "Indexes for LIKE and similar texts",
    sentence: "CREATE EXTENSION pg_trgm brings GIN indexes that find texts by any part of them.",
  },
  {
    clusterVersion: 8,
    name: "Settings of databases",
    sentence:
      "ALTER DATABASE … SET gives new sessions their search path, isolation level and more.",
  },
  {
    clusterVersion: 9,
    name: "Range types and hstore",
    sentence: "Columns can hold spans of numbers or times, and sets of keys with values.",
  },
  {
    clusterVersion: 10,
    name: "Gentler migrations",
    sentence:
      "Open transactions still commit when their table gets a new column, or an index by a job.",
  },
  {
    clusterVersion: 11,
    name: "Faster commits across ranges",
    sentence: "Small transactions that write in several ranges take fewer steps.",
  },
  {
    clusterVersion: 12,
    name: "Faster changes of large schemas",
    sentence: "After a schema change, nodes read only the definitions that have changed.",
  },
  {
    clusterVersion: 12,
    name: "Migrations beside writers",
    sentence:
      "Writers of a large table go on while a transaction block gives it indexes, constraints or other types.",
  },
  {
    clusterVersion: 13,
    name: "Migrations as jobs",
    sentence:
      "A transaction block that goes through a large table shows its progress, and can be paused and cancelled.",
  },
  {
    clusterVersion: 13,
    name: "Lighter changes of whole tables",
    sentence: "After a large UPDATE, DELETE or DROP, old rows take less time and room.",
  },
  {
    clusterVersion: 14,
    name: "Checkpoints for every ALTER TABLE",
    sentence:
      "After a crash, another node goes on from where the change was. Writers wait only for the commit of a migration.",
  },
  {
    clusterVersion: 15,
    name: "Checksums for rows that were just loaded",
    sentence:
      "A node notices when its disk changes such a row, or the state of a shard. It then stops instead of serving it.",
  },
  {
    clusterVersion: 16,
    name: "Fewer round trips between nodes",
    sentence:
      "A node with a replica of a shard asks its leaseholder about once per query, and reads the rest itself.",
  },
  {
    clusterVersion: 17,
    name: "Job queues with many workers",
    sentence:
      "SKIP LOCKED passes the rows that others hold together, not with a round trip for each.",
  },
  {
    clusterVersion: 18,
    name: "Job queues with workers on all nodes",
    sentence:
      "A shard's leaseholder picks the jobs for SKIP LOCKED, so workers on other nodes get their turn.",
  },
  {
    clusterVersion: 19,
    name: "Migrations beside open transactions",
    sentence:
      "A schema change gives the transactions that are writing to its table two seconds to commit, instead of failing them.",
  },
  {
    clusterVersion: 20,
    name: "Locks that hold through a failover",
    sentence:
      "Sessions keep their advisory locks when a leaseholder dies, and nothing commits on a lock that was lost.",
  },
  {
    clusterVersion: 21,
    name: "Quicker writes through any node",
    sentence:
      "A statement that changes one row takes one round trip to its leaseholder instead of two.",
  },
];

/** What comes with raising a cluster from one version to another. */
export function featuresBetween(from: number, to: number): readonly ClusterFeature[] {
  return clusterFeatures.filter(
    ({ clusterVersion }) => from < clusterVersion && clusterVersion <= to,
  );
}
