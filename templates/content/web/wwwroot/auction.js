const { ClusterActors, signalR } = /** @type {any} */ (window);
const { roomsOf, watchStatus, retryForever, startWithRetry, withConnectTimeout } = ClusterActors;
const lot = new URLSearchParams(location.search).get("lot") || "lamp";
const form = document.forms[0];
const show = (selector, text) => { document.querySelector(selector).textContent = text; };

const hub = new signalR.HubConnectionBuilder().withUrl("rooms", withConnectTimeout()).withAutomaticReconnect(retryForever).build();
watchStatus(hub, (status, error) => {
  show("#status", { live: "Connected", reconnecting: "Connecting", refused: error?.message }[status]);
  form.querySelector("button").disabled = status !== "live";
});

// The application writes rooms.d.ts when it starts in development. Your editor checks this page against it.
/** @type {import("../rooms.js").RoomClient} */
const rooms = roomsOf(hub);
const auction = rooms.get("auction", lot);

// This runs with the room's newest view: at first, after each change, and after each reconnect.
auction.watch(({ price, bidder }) => {
  show("#price", price);
  show("#bidder", bidder ? `${bidder} leads` : "No bids yet");
});

// A call is retried until it has a reply, and takes effect once.
form.onsubmit = event => {
  event.preventDefault();
  show("#error", "");
  auction.call("Bid", { bidder: form.bidder.value, amount: form.amount.valueAsNumber }).catch(error => show("#error", error.message));
};
show("h1", lot);
startWithRetry(hub);
