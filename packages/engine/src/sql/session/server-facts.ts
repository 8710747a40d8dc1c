import type { SettingDefinition } from "./setting-definitions.ts";
import { booleanType, checkedString, integerType } from "./setting-values.ts";

/*
 * Settings of PostgreSQL's server that monitors and migration tools read to see what it has. Here they are facts: nobody can set
 * them, and their values say what is so.
 */

const facts: readonly (readonly [name: string, value: string | number | boolean, help: string])[] =
  [
    ["archive_mode", false, "The log is not archived."],
    ["autovacuum", true, "Old versions are collected, and tables analysed, in the background."],
    ["autovacuum_max_workers", 0, "That takes no processes of its own."],
    ["fsync", true, "A commit waits for the disks of a majority."],
    ["hot_standby", false, "Every node takes writes."],
    ["max_logical_replication_workers", 0, "There is no logical replication."],
    ["max_replication_slots", 0, "There are no replication slots."],
    ["max_wal_senders", 0, "Nodes replicate by consensus, and send PostgreSQL's log to nobody."],
    ["max_worker_processes", 0, "A node is one process."],
    ["shared_preload_libraries", "", "No libraries are loaded."],
    ["synchronous_standby_names", "", "There are no standbys."],
    ["track_commit_timestamp", false, "Times of commits cannot be asked for."],
  ];

const types = {
  boolean: booleanType,
  number: integerType({ minimum: 0, maximum: 262_143 }),
  string: checkedString((_name, text) => text),
};

export const serverFacts: readonly SettingDefinition[] = facts.map(([name, value, help]) => ({
  name,
  type: types[typeof value as keyof typeof types],
  defaultValue: typeof value === "boolean" ? (value ? "on" : "off") : String(value),
  category: "Preset Options",
  context: "internal",
  isReported: false,
  help,
}));
