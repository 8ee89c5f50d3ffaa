// clusteractors.js and live.js for require().
"use strict";
require("./clusteractors.js");
require("./live.js");

exports.FleetClient = exports.default = globalThis.FleetClient;
exports.FleetStore = globalThis.FleetStore;
exports.FleetStoreError = globalThis.FleetStoreError;
Object.assign(exports, globalThis.ClusterActors);

const { connectRooms } = globalThis.ClusterActors;
exports.connectRooms = (url, options) => connectRooms(url, require("./signalr.cjs")(options));
