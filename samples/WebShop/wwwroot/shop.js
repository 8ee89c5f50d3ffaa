const { roomsOf, watchStatus, retryForever, startWithRetry, withConnectTimeout } = ClusterActors;
const show = (id, text) => document.getElementById(id).textContent = text;
const list = (id, text) => document.getElementById(id).prepend(Object.assign(document.createElement("li"), { textContent: text }));
const hub = new signalR.HubConnectionBuilder().withUrl("/hubs/shop", withConnectTimeout()).withAutomaticReconnect(retryForever).build();

// The stock and the sales continue after a reconnect. An announcement reaches only the pages that are connected.
const teapot = roomsOf(hub).get("product", "teapot");
teapot.watch(stock => show("stock", stock));
teapot.follow(sale => list("sales", `${sale.customer} bought one, ${sale.left} left`), {
  onTrimmed: () => show("sales", ""),
});
hub.on("announcement", (user, text) => list("announcements", `${user}: ${text}`));

watchStatus(hub, (status, error) => {
  show("state", status);
  if (error?.statusCode === 401) location.assign("/Login");
});
startWithRetry(hub);

const form = document.getElementById("announce");
form.onsubmit = async event => {
  event.preventDefault();
  const { text, send } = form.elements;
  const sent = text.value;
  send.disabled = true;
  show("error", "");
  try {
    const reply = await fetch("/api/announcements", {
      method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify({ text: sent }), signal: AbortSignal.timeout(15000),
    });
    if (!reply.ok) show("error", `The announcement failed with status ${reply.status}.`);
    else if (text.value === sent) text.value = "";
  } catch {
    show("error", "The shop did not reply, so the announcement may not have been sent.");
  }
  send.disabled = false;
};

// The reply can arrive between the two clicks of a double click.
form.elements.send.onclick = event => { if (event.detail > 1) event.preventDefault(); };
