import { resolve } from "node:path";
import { defineConfig } from "vite";

const server = "http://localhost:5000";

// The sample takes the client from this repository. Your own application installs the npm package clusteractors instead.
const source = resolve("../../../src/ClusterActors.Client");
const clientFromSource = {
  resolve: { alias: { "clusteractors/react": `${source}/react.mjs`, clusteractors: `${source}/index.mjs` }, dedupe: ["react", "@microsoft/signalr"] },
  optimizeDeps: { include: ["clusteractors"] },
};

export default defineConfig({
  ...clientFromSource,
  build: { outDir: "../wwwroot", emptyOutDir: true },
  server: { proxy: { "/login": server, "/rooms": { target: server, ws: true } } },
});
