// Bundles the programs into dist/. Most packages stay in node_modules: LMDB is native code, the
// parser is WebAssembly, and gRPC and pino load files of their own.
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

const here = fileURLToPath(new URL(".", import.meta.url));
const bundled = [
  // Its 90 modules would take a third of the start of holoctl or an agent. Releases have the package too, with its notices.
  "@bufbuild/protobuf",
  "@holo-fusion/admin-api",
  "@holo-fusion/agent",
  "@holo-fusion/engine",
  "@holo-fusion/proto",
  "@holo-fusion/release",
  "@holo-fusion/rollout",
];

/** Our own workspaces are TypeScript source and belong into the bundle; other packages do not, unless they are named above. */
const packagesOutside = {
  name: "packages-outside",
  setup(bundler) {
    bundler.onResolve({ filter: /^[^./#]/ }, ({ path, kind }) => {
      if (kind === "entry-point" || bundled.some((name) => path.startsWith(name))) return undefined;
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
  target: "node26",
  sourcemap: true,
  logLevel: "warning",
  plugins: [packagesOutside],
};

/**
 * V8 keeps the text of a program, and takes two bytes for every character if a single one needs them. esbuild escapes such
 * characters in strings, but not in comments and regular expressions.
 */
function inAscii(code) {
  return code.replaceAll(
    /[\u0080-\uffff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/**
 * Bundles a program into the body of one function. V8 takes the functions and `var`s at the top of a module for changeable, and
 * esbuild makes a `var` of every class and constant, so optimised code would load and check each at every use. The same goes for
 * the globals that Node.js defines by getters. It is not an arrow function, which V8 would parse twice.
 */
async function buildInFunction(name) {
  await build({
    ...options,
    entryPoints: [`src/${name}.ts`],
    banner: {
      js: "await (async function () { const { Buffer, performance, process } = globalThis;",
    },
    footer: { js: "})();" },
  });
  // Imports must stand outside. They move to the first line, so that all others stay where the source map has them.
  const path = `${here}dist/${name}.mjs`;
  let imports = "";
  const body = readFileSync(path, "utf8").replaceAll(/^import [^;]*";$/gm, (statement) => {
    imports += statement.replaceAll("\n", " ");
    return statement.replaceAll(/[^\n]/g, "");
  });
  writeFileSync(path, inAscii(imports + body));
}

rmSync(`${here}dist`, { recursive: true, force: true });
await Promise.all([
  build({ ...options, entryPoints: ["src/holo-agent.ts", "src/holoctl.ts"], splitting: true }),
  buildInFunction("holo-fusion"),
  buildInFunction("holo-thread"),
]);
