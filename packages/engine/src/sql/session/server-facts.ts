import type { SettingDefinition } from "./setting-definitions.ts";
import { booleanType, checkedString, integerType, realType } from "./setting-values.ts";
import { changedRowsMin, changedShare } from "./statistics/auto-analyze.ts";

/*
 * Settings of PostgreSQL's server that monitors and migration tools read to see what it has. Here they are facts: nobody can set
 * them, and their values say what is so.
 */

const facts: readonly (readonly [name: string, value: string | number | boolean, help: string])[] =
  [
    ["archive_mode", false, "The log is not archived."],
    ["autovacuum", true, "Old versions are collected, and tables analysed, in the background."],
    [
      "autovacuum_analyze_scale_factor",
      changedShare,
      "The share of a table's rows that has to change for a new analysis.",
    ],
    [
      "autovacuum_analyze_threshold",
      changedRowsMin,
      "The rows that have to change beyond that share.",
    ],
    [
      "autovacuum_freeze_max_age",
      200_000_000,
      "No table reaches it: the age of every transaction is 0.",
    ],
    ["autovacuum_max_workers", 0, "That takes no processes of its own."],
    [
      "autovacuum_vacuum_scale_factor",
      0,
      "Old versions are collected by their age, however few they are.",
    ],
    [
      "autovacuum_vacuum_threshold",
      0,
      "Old versions are collected by their age, however few they are.",
    ],
    ["data_checksums", true, "Each stored version of a row has a checksum."],
    ["fsync", true, "A commit waits for the disks of a majority."],
    ["hot_standby", false, "Every node takes writes."],
    ["max_logical_replication_workers", 0, "There is no logical replication."],
    ["max_replication_slots", 0, "There are no replication slots."],
    ["max_wal_senders", 0, "Nodes replicate by consensus, and send PostgreSQL's log to nobody."],
    ["max_worker_processes", 0, "A node is one process."],
    ["shared_preload_libraries", "", "No libraries are loaded."],
    ["superuser_reserved_connections", 0, "No connections are kept for anybody."],
    ["synchronous_standby_names", "", "There are no standbys."],
    ["track_commit_timestamp", false, "Times of commits cannot be asked for."],
  ];

const types = {
  boolean: booleanType,
  number: integerType({ minimum: 0, maximum: 2_000_000_000 }),
  string: checkedString((_name, text) => text),
};

export const serverFacts: readonly SettingDefinition[] = facts.map(([name, value, help]) => ({
  name,
  type: name.endsWith("_factor")
    ? realType({ minimum: 0, maximum: 100 })
    : types[typeof value as keyof typeof types],
  defaultValue: typeof value === "boolean" ? (value ? "on" : "off") : String(value),
  category: "Preset Options",
  context: "internal",
  isReported: false,
  help,
}));
