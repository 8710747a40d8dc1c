import * as fs from "node:fs";
import * as path from "node:path";

const othersMask = 0o077;
const rootId = 0;

/**
 * Restricts a folder and its content to its own user: 0700 and 0600. Returns true if others had access to the folder, and have none now.
 * Leaves what belongs to others unchanged, such as a volume of root's, or the `lost+found` in it.
 */
export function closeToOthers(folder: string): boolean {
  const wasOpen = isOpenToOthers(folder);
  tightenTree(folder);
  return wasOpen && !isOpenToOthers(folder);
}

function isOpenToOthers(folder: string): boolean {
  return (fs.statSync(folder).mode & othersMask) !== 0;
}

function tightenTree(folder: string): void {
  tighten(folder);
  for (const entry of readableEntries(folder)) {
    const file = path.join(folder, entry.name);
    if (entry.isDirectory()) tightenTree(file);
    else if (entry.isFile()) tighten(file);
  }
}

function readableEntries(folder: string): readonly fs.Dirent[] {
  try {
    return fs.readdirSync(folder, { withFileTypes: true });
  } catch {
    return [];
  }
}

function tighten(file: string): void {
  try {
    const { mode } = fs.statSync(file);
    if ((mode & othersMask) !== 0) fs.chmodSync(file, mode & 0o700);
  } catch {
    // Gone meanwhile, or not ours.
  }
}

/**
 * Uses PostgreSQL's rule for key files: a group may read a file of root, and only the owner may read any
 * other.
 */
export function isExposed(file: string): boolean {
  const { mode, uid } = fs.statSync(file);
  return (mode & (uid === rootId ? 0o037 : othersMask)) !== 0;
}
