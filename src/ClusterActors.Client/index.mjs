// The entry of the npm package for import. Unlike clusteractors.mjs, it needs a bundler or Node.js.
import { connectRooms as connect } from "./clusteractors.mjs";
import withSignalR from "./signalr.cjs";

export * from "./clusteractors.mjs";
export { default } from "./clusteractors.mjs";
export const connectRooms = (url, options) => connect(url, withSignalR(options));
