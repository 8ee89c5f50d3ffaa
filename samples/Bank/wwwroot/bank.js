// The page shows the user's own account, or with ?account=NAME another one.
const { command, watch, follow, watchStatus, retryForever, startWithRetry, withConnectTimeout } = ClusterActors;
const $ = id => document.getElementById(id);
const me = localStorage.getItem("user");
const account = new URLSearchParams(location.search).get("account") ?? me;
const hub = new signalR.HubConnectionBuilder().withUrl("bank", withConnectTimeout()).withAutomaticReconnect(retryForever).build();

function element(tag, properties, ...children) {
  const created = Object.assign(document.createElement(tag), properties);
  created.append(...children);
  return created;
}

// A command waits for the connection, and is repeated after a crash. It takes effect once, so the buttons need not be disabled.
async function send(method, ...args) {
  $("notice").textContent = "";
  try {
    await command(hub, method, [account, ...args]);
  } catch (error) {
    $("notice").textContent = error.message;
  }
}

function onSubmit(id, handle) {
  $(id).onsubmit = event => {
    event.preventDefault();
    handle(event.target.elements);
    event.target.reset();
  };
}

function showAccount({ balance, owners }) {
  $("balance").textContent = balance;
  $("owners").replaceChildren(...owners.map(owner =>
    element("li", {}, owner, owner === account ? "" : element("button", { onclick: () => send("RemoveOwner", owner) }, "Remove"))));
}

function showLine({ by, other, amount }) {
  $("lines").prepend(element("li", {}, amount < 0 ? `${by} paid ${-amount} to ${other}` : `${by} sent ${amount} from ${other}`));
}

async function showTable() {
  try {
    const { count, total, richest } = await (await fetch("admin/accounts")).json();
    $("rows").replaceChildren(...richest.map(({ id, owners, balance }) => element("tr", {},
      ...[element("a", { href: `?account=${id}` }, id), owners, balance].map(cell => element("td", {}, cell)))));
    $("count").textContent = `Accounts: ${count}`;
    $("total").textContent = total;
  } catch {
    $("count").textContent = "The table is not up to date.";
  }
  setTimeout(showTable, 1000);
}

async function signIn(name) {
  const response = await fetch(`login?${new URLSearchParams({ name })}`, { method: "POST" }).catch(() => undefined);
  if (response?.ok) {
    localStorage.setItem("user", name);
    location.assign("./");
  } else {
    $("notice").textContent = "You could not be signed in. Try again.";
  }
}

onSubmit("login", ({ user }) => signIn(user.value));
onSubmit("transfer", ({ to, amount }) => send("Transfer", to.value, amount.valueAsNumber));
onSubmit("share", ({ user }) => send("AddOwner", user.value));

if (me) {
  document.querySelector("main").hidden = false;
  $("account").textContent = `Account ${account}`;
  watch(hub, "Watch", [account], showAccount);
  follow(hub, "Lines", [account], showLine, { last: 20, onTrimmed: () => $("lines").replaceChildren() });
  watchStatus(hub, (status, error) => {
    const refusal = error?.statusCode === 401 ? "Please sign in again." : error?.message;
    $("status").textContent = { live: `Signed in as ${me}`, reconnecting: "Connecting", refused: refusal }[status];
  });
  showTable();
  await startWithRetry(hub);
}
