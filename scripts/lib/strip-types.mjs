// With `node --import`, this runs TypeScript for tests and simulations. tsx names each closure as it is made, and has no option against
// that: a simulation takes a fifth longer with it. Node.js 22.18 and later need neither.
import { register } from "node:module";

process.setSourceMapsEnabled(true);
register("./strip-types-hooks.mjs", import.meta.url);
