// Adds Microsoft's SignalR client to the options of connectRooms. That package is optional, and bundlers accept a missing one only
// as a require() inside try.
"use strict";

function load() {
  try {
    return require("@microsoft/signalr");
  } catch (cause) {
    throw new Error("connectRooms cannot load the package @microsoft/signalr. Install it beside clusteractors.", { cause });
  }
}

module.exports = options => ({ ...options, signalR: options?.signalR ?? globalThis.signalR ?? load() });
