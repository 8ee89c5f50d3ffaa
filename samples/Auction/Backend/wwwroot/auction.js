const element = id => document.getElementById(id);
const money = new Intl.NumberFormat("en", { style: "currency", currency: "EUR", maximumFractionDigits: 0 });
const pause = milliseconds => new Promise(resolve => setTimeout(resolve, milliseconds));

let user = JSON.parse(sessionStorage.getItem("user"));
let connection, item, view, viewAt, noticeTimer;
let isBidding = false;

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
  // SignalR's default policy gives up after four attempts. This one never does, and spreads the clients over time.
  const retryDelay = attempts => Math.random() * Math.min(5000, 500 * 2 ** attempts);
  connection = new signalR.HubConnectionBuilder()
    .withUrl(url, { accessTokenFactory: () => user.token })
    .withAutomaticReconnect({ nextRetryDelayInMilliseconds: retry => retryDelay(retry.previousRetryCount) })
    .build();

  // The room publishes "auction". The backend pushes "item", and an operator can send "notice".
  connection.on("auction", (next, room) => { if (room === `lot-${item.lot}`) showView(next); });
  connection.on("item", next => { changeItem(next).catch(showError); });
  connection.on("notice", showNotice);
  connection.onreconnecting(() => showConnection("reconnecting"));
  connection.onreconnected(() => catchUp());
  connection.onclose(() => showConnection("disconnected"));

  for (let attempts = 0; connection.state !== "Connected"; attempts++) {
    showConnection("connecting");
    await connection.start().catch(error => {
      if (/Status code '401'/.test(error.message)) signOut();
      else if (attempts > 1) showNotice("The fleet does not answer. Is it running?");
      return pause(retryDelay(attempts));
    });
  }
  await catchUp();
}

// A new connection is in no group, and has missed what was sent meanwhile.
async function catchUp() {
  const id = connection.connectionId;
  while (connection.state === "Connected" && connection.connectionId === id) {
    try {
      await changeItem((await api("GET", "sale")).item);
      showConnection(await connection.invoke("Worker"));
      return;
    } catch (error) {
      showError(error);
      await pause(1000);
    }
  }
}

async function changeItem(next) {
  if (next.lot !== item.lot) {
    connection.send("Unwatch", item.lot).catch(showError);
    showItem(next);
  }
  await watch();
}

async function watch() {
  const lot = item.lot;
  const current = await connection.invoke("Watch", lot);
  if (lot === item.lot) showView(current);
}

// Repeats a bid until it has a reply. The room counts the same bid only once.
async function bid(amount) {
  const [lot, pressedAt] = [item.lot, performance.now()];
  isBidding = true;
  render();
  while (isBidding && lot === item.lot && connection.state !== "Disconnected") {
    try {
      const refusal = await connection.invoke("Bid", lot, amount);
      showNotice(refusal ?? "");
      await watch();
      break;
    } catch {
      // A move to another worker takes a moment, which is not worth a notice.
      if (performance.now() - pressedAt > 5000) showNotice(`Sending your bid of ${money.format(amount)} again…`);
      await pause(200);
    }
  }
  isBidding = false;
  render();
}

// The page

function showItem(next) {
  [item, view] = [next, undefined];
  element("picture").src = item.picture;
  for (const field of ["title", "description"]) element(field).textContent = item[field];
  element("lot").textContent = `Lot ${item.lot}`;
  render();
}

// Messages can overtake each other when the room moves to another worker, so an older state is ignored.
function showView(next) {
  const version = ({ lot }) => lot.bidCount + (lot.closedAt ? 1 : 0);
  if (view && version(next) < version(view)) return;
  [view, viewAt] = [next, performance.now()];
  render();
}

function showConnection(text) {
  element("connection").hidden = false;
  element("connection").textContent = `${user.name} · ${text}`;
  element("connection").className = connection.state === "Connected" ? "online" : "";
}

function showNotice(text) {
  element("notice").textContent = text;
  clearTimeout(noticeTimer);
  noticeTimer = setTimeout(() => { element("notice").textContent = ""; }, 5000);
}

function showError(error) {
  if (!connection || connection.state === "Connected") showNotice(error.message);
}

// Counts on the room's clock, because the clock of a phone can be wrong.
function secondsLeft() {
  return (Date.parse(view.lot.closesAt) - Date.parse(view.now) - (performance.now() - viewAt)) / 1000;
}

function renderClock() {
  const isRunning = view?.lot.closesAt && !view.lot.closedAt;
  const left = isRunning ? Math.max(0, secondsLeft()) : view?.lot.closedAt ? 0 : element("countdown").max;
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
    button.disabled = isBidding;
  }
  renderClock();
}

// Start

const sale = await api("GET", "sale");
showItem(sale.item);
setInterval(renderClock, 200);

// A published message is lost if the room's worker fails just after the save, so a page that has had no news asks.
let isAsking = false;
setInterval(async () => {
  if (isAsking || connection?.state !== "Connected" || !view || view.lot.closedAt || performance.now() - viewAt < 5000) return;
  isAsking = true;
  await watch().catch(showError);
  isAsking = false;
}, 1000);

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
