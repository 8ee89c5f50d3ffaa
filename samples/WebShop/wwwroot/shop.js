const show = (id, text) => document.getElementById(id).textContent = text;
const hub = new signalR.HubConnectionBuilder().withUrl("/hubs/shop").build();

hub.on("product", stock => show("stock", stock));
hub.on("announcement", (user, text) =>
  document.getElementById("announcements").prepend(Object.assign(document.createElement("li"), { textContent: `${user}: ${text}` })));

// A new connection has no subscriptions and may have missed changes, so it watches again.
async function connect() {
  try {
    if (hub.state === "Disconnected") await hub.start();
    show("stock", await hub.invoke("Watch"));
    show("state", "live");
  } catch (error) {
    show("state", `reconnecting: ${error.message}`);
    setTimeout(connect, 1000);
  }
}

hub.onclose(() => {
  show("state", "reconnecting");
  setTimeout(connect, Math.random() * 1000);
});
connect();

document.getElementById("announce").onsubmit = async event => {
  event.preventDefault();
  const { text } = event.target.elements;
  const reply = await fetch("/api/announcements", {
    method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify({ text: text.value }),
  });
  if (reply.ok) text.value = "";
  else show("state", `the announcement failed with status ${reply.status}`);
};
