// clusteractors.js and live.js as an ES module, for bundlers, <script type="module"> and Node.js.
import "./clusteractors.js";
import "./live.js";

export const FleetClient = globalThis.FleetClient;
export const FleetStore = globalThis.FleetStore;
export const FleetStoreError = globalThis.FleetStoreError;
export const { connectRooms, roomsOf, watch, follow, command, watchStatus, retryForever, startWithRetry, withConnectTimeout } = globalThis.ClusterActors;
export default FleetClient;
