// usage: node build.mjs [CLIENT_MODULE]
import { build } from "esbuild";
import { resolve } from "node:path";

// Your own application installs the npm package clusteractors, and needs no alias.
const [client = "../../../src/ClusterActors.Client/clusteractors.mjs"] = process.argv.slice(2);

await build({
  entryPoints: ["index.html", "shop.jsx"],
  loader: { ".html": "copy" },
  alias: { clusteractors: resolve(client) },
  bundle: true,
  jsx: "automatic",
  outdir: "../wwwroot/react",
});
