// Generates the scripts and declarations in the parent folder. With --check, it fails if one of them is not current, and writes nothing.
import { readdir, readFile, writeFile } from "node:fs/promises";
import { build } from "rolldown";
import { dts } from "rolldown-plugin-dts";

process.chdir(import.meta.dirname);

const [maxLines, maxColumns] = [600, 160];
const banner = "// Generated from src/ClusterActors.Client/typescript of ClusterActors (Apache-2.0). Do not edit.\n";

// The hooks' declarations refer to those of the package, and do not repeat them.
const packageTypes = { name: "package-types", resolveId: id => id === "../types.ts" ? { id: "./clusteractors.mjs", external: true } : null };
const declarations = () => dts({ dtsOnly: true });

const targets = {
  "live.js": { input: "src/script.ts", output: { format: "iife", strict: true, comments: false } },
  "react.mjs": { input: "src/react/hooks.ts", output: { comments: false } },
  "clusteractors.d.mts": { input: "src/package.ts", plugins: [declarations()] },
  "react.d.mts": { input: "src/react/hooks.ts", plugins: [packageTypes, declarations()] },
};

function fail(message) {
  console.error(message);
  process.exitCode = 1;
}

for (const name of (await readdir("src", { recursive: true })).filter(each => each.endsWith(".ts"))) {
  const lines = (await readFile(`src/${name}`, "utf8")).trimEnd().split("\n");
  const wide = lines.findIndex(line => line.length > maxColumns);
  if (lines.length > maxLines) fail(`src/${name} has ${lines.length} lines. Split it into files of at most ${maxLines}.`);
  if (wide >= 0) fail(`src/${name}:${wide + 1} has more than ${maxColumns} columns. Wrap it.`);
}

for (const [name, options] of Object.entries(targets)) {
  const { output } = await build({ external: ["react"], write: false, ...options });
  const { code } = output.find(chunk => chunk.fileName.includes(".d.") === name.includes(".d."));
  const text = `${banner}${code.trimEnd()}\n`;
  if (!process.argv.includes("--check")) await writeFile(`../${name}`, text);
  else if (text !== await readFile(`../${name}`, "utf8")) fail(`${name} is not current. Run "npm run build" in ${import.meta.dirname}, and commit it.`);
}
