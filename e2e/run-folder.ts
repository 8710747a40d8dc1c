import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setFlagsFromString } from "node:v8";
import { PGlite } from "@electric-sql/pglite";

/** Workers inherit it. */
const variable = "HOLO_E2E_FOLDER";

/**
 * Before all tests: a folder for what the consoles of this run keep, with an empty store in it, since to make one
 * takes a console most of the time in which it starts. Resolves to what removes the folder after all tests.
 */
// Playwright takes the default.
// oxlint-disable-next-line import/no-default-export
export default async function makeRunFolder(): Promise<() => void> {
  const folder = mkdtempSync(join(tmpdir(), "holo-e2e-consoles-"));
  const database = await openStore(join(folder, "empty"));
  await database.close();
  process.env[variable] = folder;
  return () => rmSync(folder, { recursive: true, force: true });
}

/** The data folder of a console that has never run. */
export function freshDataFolder(): string {
  const folder = process.env[variable];
  if (folder === undefined) throw new Error("Playwright's global setup has not run");
  const fresh = mkdtempSync(join(folder, "console-"));
  cpSync(join(folder, "empty"), join(fresh, "store"), { recursive: true });
  return fresh;
}

/** There is no page for people yet: the role is written where the console keeps it, while it is down. */
export async function setRole(dataFolder: string, role: string): Promise<void> {
  const database = await openStore(join(dataFolder, "store"));
  await database.query('UPDATE "user" SET role = $1', [role]);
  await database.close();
}

function openStore(folder: string): Promise<PGlite> {
  // To compile PostgreSQL a second time, with care, would take longer than all that is asked of it.
  setFlagsFromString("--liftoff-only");
  return PGlite.create(folder);
}
