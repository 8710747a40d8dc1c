// Bundles the programs into dist/. Packages stay in node_modules: LMDB is native code, the
// parser is WebAssembly, and gRPC and pino load files of their own.
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

const here = fileURLToPath(new URL(".", import.meta.url));
const ours = [
  "@holo-fusion/admin-api",
  "@holo-fusion/agent",
  "@holo-fusion/engine",
  "@holo-fusion/proto",
  "@holo-fusion/release",
  "@holo-fusion/rollout",
];

/** Our own workspaces are TypeScript source and belong into the bundle; every other package does not. */
const packagesOutside = {
  name: "packages-outside",
  setup(bundler) {
    bundler.onResolve({ filter: /^[^./#]/ }, ({ path, kind }) => {
      if (kind === "entry-point" || ours.some((name) => path.startsWith(name))) return undefined;
      return { path, external: true };
    });
  },
};

const options = {
  absWorkingDir: here,
  outdir: "dist",
  outExtension: { ".js": ".mjs" },
  bundle: true,
  format: "esm",
  platform: "node",
  target: "node20.19",
  sourcemap: true,
  logLevel: "warning",
  plugins: [packagesOutside],
};

/**
 * Bundles a program into the body of one function. V8 takes the functions and `var`s at the top of a module for changeable, and
 * esbuild makes a `var` of every class and constant, so optimised code would load and check each at every use. The same goes for
 * the globals that Node.js defines by getters.
 */
async function buildInFunction(name) {
  await build({
    ...options,
    entryPoints: [`src/${name}.ts`],
    banner: { js: "await (async () => { const { Buffer, performance, process } = globalThis;" },
    footer: { js: "})();" },
  });
  // Imports must stand outside. They move to the first line, so that all others stay where the source map has them.
  const path = `${here}dist/${name}.mjs`;
  let imports = "";
  const body = readFileSync(path, "utf8").replaceAll(/^import [^;]*";$/gm, (statement) => {
    imports += statement.replaceAll("\n", " ");
    return statement.replaceAll(/[^\n]/g, "");
  });
  writeFileSync(path, imports + body);
}

rmSync(`${here}dist`, { recursive: true, force: true });
await Promise.all([
  build({ ...options, entryPoints: ["src/holo-agent.ts", "src/holoctl.ts"], splitting: true }),
  buildInFunction("holo-fusion"),
  buildInFunction("holo-thread"),
]);
