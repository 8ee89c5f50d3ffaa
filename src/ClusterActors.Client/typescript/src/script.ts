// The entry of live.js. It sets the global itself, so that the same file works as a script, with import and with require().
import * as client from "./index.ts";

Object.assign(globalThis, { ClusterActors: { ...client } });
