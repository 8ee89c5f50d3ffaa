// The entry of the package's declarations.
export * from "./index.ts";
export type * from "./types.ts";
export * from "./fleet-client.ts";
export { FleetClient as default } from "./fleet-client.ts";
