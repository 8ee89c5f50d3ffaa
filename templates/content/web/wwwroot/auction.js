const { ClusterActors, signalR } = /** @type {any} */ (window);
const { roomsOf, watchStatus, retryForever, startWithRetry, withConnectTimeout } = ClusterActors;
const lot = new URLSearchParams(location.search).get("lot") || "lamp";
const form = document.forms[0];
const button = form.querySelector("button");
const show = (selector, text) => { document.querySelector(selector).textContent = text; };
let isLive = false, isBidding = false;
const updateButton = () => { button.disabled = !isLive || isBidding; };

const hub = new signalR.HubConnectionBuilder().withUrl("rooms", withConnectTimeout()).withAutomaticReconnect(retryForever).build();
watchStatus(hub, (status, error) => {
  show("#status", { live: "Connected", reconnecting: "Connecting", refused: error?.message }[status]);
  isLive = status === "live";
  updateButton();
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
form.onsubmit = async event => {
  event.preventDefault();
  show("#error", "");
  isBidding = true;
  updateButton();
  await auction.call("Bid", { bidder: form.bidder.value, amount: form.amount.valueAsNumber }).catch(error => show("#error", error.message));
  isBidding = false;
  updateButton();
};

// The reply can arrive between the two clicks of a double click.
button.onclick = event => { if (event.detail > 1) event.preventDefault(); };
show("h1", lot);
startWithRetry(hub);
