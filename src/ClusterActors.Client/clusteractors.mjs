// clusteractors.js as an ES module, for bundlers, <script type="module"> and Node.js.
import "./clusteractors.js";

export const FleetClient = globalThis.FleetClient;
export const FleetStore = globalThis.FleetStore;
export const FleetStoreError = globalThis.FleetStoreError;
export default FleetClient;
