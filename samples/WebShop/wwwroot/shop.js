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

document.getElementById("announce").onsubmit = async event => {
  event.preventDefault();
  const { text } = event.target.elements;
  const reply = await fetch("/api/announcements", {
    method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify({ text: text.value }),
  });
  if (reply.ok) text.value = "";
  show("error", reply.ok ? "" : `The announcement failed with status ${reply.status}.`);
};
