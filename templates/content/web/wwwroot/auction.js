const { ClusterActors } = /** @type {any} */ (window);
const lot = new URLSearchParams(location.search).get("lot") || "lamp";
const form = document.forms[0];
const button = form.querySelector("button");
const show = (selector, text) => { document.querySelector(selector).textContent = text; };

// The application writes rooms.d.ts when it starts in development. Your editor checks this page against it.
/** @type {import("../rooms.js").ConnectedRoomClient} */
const rooms = ClusterActors.connectRooms("rooms");
const auction = rooms.get("auction", lot);

rooms.status.subscribe(() => {
  const { status, error } = rooms.status.get();
  show("#status", { live: "Connected", reconnecting: "Connecting", refused: error?.message }[status]);
});

// This runs with the room's newest view: at first, after each change, and after each reconnect.
auction.watch(({ price, bidder }) => {
  show("#price", price);
  show("#bidder", bidder ? `${bidder} leads` : "No bids yet");
});

// A call waits for the connection, and takes effect once. When it resolves, the page shows the bid.
form.onsubmit = async event => {
  event.preventDefault();
  show("#error", "");
  show("#waiting", `Your bid of ${form.amount.value} is waiting for the server…`);
  button.disabled = true;
  await auction.call("Bid", { bidder: form.bidder.value, amount: form.amount.valueAsNumber }).catch(error => show("#error", error.message));
  show("#waiting", "");
  button.disabled = false;
};
form.oninput = () => show("#error", "");

// The reply can arrive between the two clicks of a double click.
button.onclick = event => { if (event.detail > 1) event.preventDefault(); };
button.disabled = false;
show("h1", lot);
