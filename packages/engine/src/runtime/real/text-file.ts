import { createReadStream } from "node:fs";
import { readFile } from "node:fs/promises";

/** The whole file as text, without the byte order mark that some editors write. Rejects with the operating system's words, which name the path. */
export async function readTextFile(path: string): Promise<string> {
  return new TextDecoder().decode(await readFile(path));
}

/** The bytes of the file in parts, for one that does not fit into memory. */
export function openFile(path: string): AsyncIterable<Uint8Array> {
  return createReadStream(path);
}
