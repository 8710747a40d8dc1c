import { join } from "node:path";

/**
 * In JavaScript, since for a configuration in TypeScript a started console would load a compiler and keep it.
 *
 * @type {import("next").NextConfig}
 */
const config = {
  reactStrictMode: true,
  poweredByHeader: false,
  transpilePackages: [
    "@holo-fusion/admin-api",
    "@holo-fusion/agent",
    "@holo-fusion/release",
    "@holo-fusion/rollout",
    "@holo-fusion/ui",
  ],
  // They load WebAssembly, sockets and files by their own paths.
  serverExternalPackages: [
    "@electric-sql/pglite",
    "@grpc/grpc-js",
    "fs-native-extensions",
    "pg",
    "pglite-18",
  ],
  turbopack: { root: join(import.meta.dirname, "..", "..") },
  devIndicators: false,
  // `npm run check` has checked the types, those of the routes too.
  typescript: { ignoreBuildErrors: true },
  experimental: {
    // Else a console that starts loads all its pages first, while an upgrade waits for its leader.
    preloadEntriesOnStart: false,
    // Most builds are the only one of their checkout, and to write the cache takes a fifth of the time.
    turbopackFileSystemCacheForBuild: false,
  },
  headers: async () => [
    {
      source: "/:path*",
      headers: [
        { key: "x-content-type-options", value: "nosniff" },
        { key: "x-frame-options", value: "DENY" },
        { key: "referrer-policy", value: "no-referrer" },
        {
          key: "permissions-policy",
          value: "camera=(), microphone=(), geolocation=(), payment=()",
        },
        { key: "cross-origin-opener-policy", value: "same-origin" },
        { key: "cross-origin-resource-policy", value: "same-origin" },
      ],
    },
  ],
};

export default config;
