const { command, watch, watchStatus, retryForever, startWithRetry, withConnectTimeout } = ClusterActors;
const element = id => document.getElementById(id);
const money = new Intl.NumberFormat("en", { style: "currency", currency: "EUR", maximumFractionDigits: 0 });

let user = JSON.parse(sessionStorage.getItem("user"));
let connection, item, view, stopWatching, noticeTimer;
let myBid = 0, clockOffset = 0, isLive = false;

// The backend

async function api(method, path, body) {
  const headers = { "Content-Type": "application/json", ...(user && { Authorization: `Bearer ${user.token}` }) };
  const response = await fetch(`api/${path}`, { method, headers, body: JSON.stringify(body) });
  if (response.status === 401) signOut();
  if (!response.ok) throw new Error((await response.json().catch(() => ({}))).detail ?? `The backend replied with status ${response.status}.`);
  return response.json();
}

function signOut() {
  sessionStorage.removeItem("user");
  location.reload();
}

// The hub

async function connect(url) {
  connection = new signalR.HubConnectionBuilder()
    .withUrl(url, withConnectTimeout({ accessTokenFactory: () => user.token })).withAutomaticReconnect(retryForever).build();

  // The backend pushes "item", and an operator can send "notice".
  connection.on("item", showItem);
  connection.on("notice", showNotice);
  watchStatus(connection, (status, error) => {
    isLive = status === "live";
    if (error?.statusCode) signOut();
    else if (isLive) catchUp();
    else showConnection(status === "refused" ? "disconnected" : "connecting");
  });
  const onError = () => connection.state === "Disconnected" && showNotice("There is no connection to the fleet. Is it running?");
  await startWithRetry(connection, { onError }).catch(signOut);
}

// A new connection has missed what the backend pushed meanwhile. The countdown uses the worker's clock, because a phone's can be wrong.
async function catchUp() {
  try {
    const worker = await connection.invoke("Worker");
    clockOffset = Date.parse(worker.now) - Date.now();
    showItem((await api("GET", "sale")).item);
    if (isLive) showConnection(worker.name);
  } catch (error) {
    showError(error);
    if (connection.state === "Connected") setTimeout(catchUp, 1000);
  }
}

// A command is repeated until it has a reply, and the room counts it once.
async function bid(amount) {
  myBid = amount;
  render();

  // A move to another worker takes a moment, which is not worth a notice.
  const slow = setTimeout(showNotice, 5000, `Still sending your bid of ${money.format(amount)}…`);
  const refusal = await command(connection, "Bid", [item.lot, amount]).catch(error => error.message);
  clearTimeout(slow);
  showNotice(refusal ?? "");
  if (refusal) myBid = 0;
  render();
}

// The page

function showItem(next) {
  if (stopWatching && next.lot === item.lot) return;
  [item, myBid] = [next, 0];
  element("picture").src = item.picture;
  for (const field of ["title", "description"]) element(field).textContent = item[field];
  element("lot").textContent = `Lot ${item.lot}`;
  showView(undefined);
  stopWatching?.();
  stopWatching = connection && watch(connection, "Watch", [item.lot], showView);
}

function showView(next) {
  view = next;
  render();
}

function showConnection(text) {
  element("connection").hidden = false;
  element("connection").textContent = `${user.name} · ${text}`;
  element("connection").className = isLive ? "online" : "";
}

function showNotice(text) {
  element("notice").textContent = text;
  clearTimeout(noticeTimer);
  noticeTimer = setTimeout(() => { element("notice").textContent = ""; }, 5000);
}

function showError(error) {
  if (!connection || connection.state === "Connected") showNotice(error.message);
}

function renderClock() {
  const isRunning = view?.lot.closesAt && !view.lot.closedAt;
  const left = isRunning ? Math.max(0, Date.parse(view.lot.closesAt) - Date.now() - clockOffset) / 1000 : view?.lot.closedAt ? 0 : element("countdown").max;
  element("clock").textContent = view?.lot.closedAt ? "Sold" : `${Math.ceil(left)} s`;
  element("countdown").value = left;
  element("standing").classList.toggle("urgent", Boolean(isRunning) && left < 10);
}

function render() {
  const { bids = [], closedAt } = view?.lot ?? {};
  const best = bids[0];
  const isMine = Boolean(best) && best.user === user?.name;
  element("sign-in").hidden = Boolean(user);
  element("sale").hidden = !view;
  element("raises").hidden = !view || Boolean(closedAt);
  element("next").hidden = !closedAt;
  element("standing").classList.toggle("mine", isMine);
  element("leader").textContent = !best ? "The first bid starts the clock"
    : closedAt ? (isMine ? "You won" : `${best.user} won`)
    : isMine ? "You lead" : `${best.user} leads`;
  element("price").textContent = money.format(best?.amount ?? 0);
  element("room").textContent = view ? `This lot runs on ${view.worker}` : "";
  element("bids").replaceChildren(...bids.map(({ user: name, amount }) => {
    const row = document.createElement("li");
    row.classList.toggle("mine", name === user.name);
    for (const text of [name, money.format(amount)]) row.appendChild(document.createElement("span")).textContent = text;
    return row;
  }));
  for (const button of element("raises").children) {
    button.value = (best?.amount ?? 0) + Number(button.dataset.raise);
    button.textContent = `Bid ${money.format(button.value)}`;
    button.disabled = myBid > (best?.amount ?? 0);
  }
  renderClock();
}

// Start

const sale = await api("GET", "sale");
showItem(sale.item);
setInterval(renderClock, 200);

// A reply can arrive between the two clicks of a double click, so it is not enough to disable a button while it waits.
addEventListener("click", event => {
  if (event.detail < 2 || !event.target.closest("button")) return;
  event.preventDefault();
  event.stopPropagation();
}, { capture: true });
for (const button of element("raises").children) button.onclick = () => bid(Number(button.value));
element("next").onclick = () => api("POST", `sale/after/${item.lot}`).catch(showError);
element("sign-in").onsubmit = async event => {
  event.preventDefault();
  try {
    user = await api("POST", "sign-in", { name: element("name").value });
    sessionStorage.setItem("user", JSON.stringify(user));
    location.reload();
  } catch (error) {
    showError(error);
  }
};
if (user) await connect(sale.hub);
