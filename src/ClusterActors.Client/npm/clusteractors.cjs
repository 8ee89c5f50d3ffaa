// clusteractors.js for require().
"use strict";
require("./clusteractors.js");

exports.FleetClient = exports.default = globalThis.FleetClient;
exports.FleetStore = globalThis.FleetStore;
exports.FleetStoreError = globalThis.FleetStoreError;
