import "server-only";
import { execFile } from "node:child_process";
import { existsSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { setFlagsFromString } from "node:v8";
import { PGlite } from "@electric-sql/pglite";
import { DurableFiles, secureFolder } from "./durable-files.ts";

/**
 * PostgreSQL's defaults are for a server with many clients: they would take 130 MB more. Sized for one process with
 * small tables, whose log is cut back by `tidy`.
 */
const settings = {
  shared_buffers: "4MB",
  wal_buffers: "256kB",
  work_mem: "1MB",
  maintenance_work_mem: "8MB",
  temp_buffers: "800kB",
  max_connections: "4",
  min_wal_size: "32MB",
  max_wal_size: "64MB",
  // The one way to sync that reaches our files; the others are answered by PGlite's libraries.
  wal_sync_method: "fsync",
};

const startParams = [
  // "-F" is PostgreSQL without any sync.
  ...PGlite.defaultStartParams.filter((parameter) => parameter !== "-F"),
  ...Object.entries(settings).flatMap(([name, value]) => ["-c", `${name}=${value}`]),
];

/**
 * V8 compiles WebAssembly quickly at first, and then again with care. For tables this small the second time costs two
 * seconds of processor time and 60 MB at each start, and gains nothing.
 */
const compileOnce = "--liftoff-only";
setFlagsFromString(compileOnce);

/** What the machine lacks is no fault of the store. */
const circumstances =
  /no space left|permission denied|operation not permitted|read-only|too many open files|out of memory|i\/o error/i;

/**
 * Opens the embedded store, and makes it on the first start. One that PostgreSQL cannot read is put aside, with a
 * line that says where, and a new one begins: the console is needed most when machines have trouble.
 */
export async function openEmbeddedStore(
  dataFolder: string,
  log: (line: string) => void,
): Promise<PGlite> {
  const folder = join(dataFolder, "store");
  if (!existsSync(folder) || readdirSync(folder).length === 0) await makeStore(folder);
  try {
    return await openFolder(folder, log);
  } catch (error) {
    if (!(error instanceof UnreadableStore)) throw error;
    const aside = nameAside(folder, "unreadable");
    renameSync(folder, aside);
    log(
      `The console's store does not open: ${error.message}. ` +
        `It is kept as ${aside}, with its audit log, and a new one begins`,
    );
    await makeStore(folder);
    return await openFolder(folder, log);
  }
}

/** A name for a store that is kept but no longer used. It says why, and since when. */
export const nameAside = (folder: string, why: string): string =>
  `${folder}-${why}-${new Date().toISOString().replaceAll(":", "-")}`;

export class UnreadableStore extends Error {}

/** Why PostgreSQL ends, if a line of its log says so. */
export const reasonIn = (line: string): string | undefined =>
  /(?:PANIC|FATAL): +(.*)/.exec(line)?.[1];

/** Whether the machine or the store is at fault, by the reason that PostgreSQL gives. */
export function failureOf(reason: string): Error {
  return circumstances.test(reason)
    ? new Error(`The console's store does not open: ${reason}`)
    : new UnreadableStore(reason);
}

export async function openFolder(folder: string, log: (line: string) => void): Promise<PGlite> {
  // Without this file PGlite would write a new store over what there is.
  if (!existsSync(join(folder, "PG_VERSION"))) throw new UnreadableStore("PG_VERSION is missing");
  // An earlier version, or who restored a copy, may have left it to the system when it reaches the disk.
  const files = new DurableFiles(folder, secureFolder(folder));
  let reason: string | undefined;
  let isOpen = false;
  const listen = (text: string) => {
    reason ??= reasonIn(text);
    if (isOpen && reason !== undefined) log(`The console's store has ended: ${text.trim()}`);
    return true;
  };
  try {
    const store = await PGlite.create({
      fs: files,
      startParams,
      onStderr: listen,
      onStdout: () => true,
    });
    isOpen = true;
    files.opened();
    return store;
  } catch (error) {
    throw reason === undefined ? error : failureOf(reason);
  }
}

/**
 * In a process of its own, since to make a store takes half a gigabyte that this one would not give back. It gets
 * its name when it is whole.
 */
export async function makeStore(folder: string): Promise<void> {
  const unfinished = `${folder}-unfinished`;
  rmSync(unfinished, { recursive: true, force: true });
  const program = `
    import { PGlite } from "@electric-sql/pglite";
    const store = await PGlite.create(process.argv[1]);
    await store.close();`;
  await promisify(execFile)(
    process.execPath,
    [compileOnce, "--input-type=module", "--eval", program, unfinished],
    { env: { ...process.env, NODE_OPTIONS: "" } },
  );
  secureFolder(unfinished);
  rmSync(folder, { recursive: true, force: true });
  renameSync(unfinished, folder);
}

/**
 * Gives back the room of rows that were replaced, and of the log. In a server other processes do that; alone, a
 * store that keeps one state every ten seconds would grow by half a gigabyte a day.
 */
export async function tidy(store: PGlite): Promise<void> {
  await store.exec("VACUUM");
  await store.exec("CHECKPOINT");
}
