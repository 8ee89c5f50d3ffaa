// The page shows the user's own account, or with ?account=NAME another one.
const { command, watch, follow, watchStatus, retryForever, startWithRetry, withConnectTimeout } = ClusterActors;
const $ = id => document.getElementById(id);
const signedIn = () => document.cookie.match(/(?:^|; )bank-user=([^;]*)/)?.[1];
const me = signedIn();
const account = new URLSearchParams(location.search).get("account") ?? me;
const hub = new signalR.HubConnectionBuilder().withUrl("bank", withConnectTimeout()).withAutomaticReconnect(retryForever).build();
const paymentKey = `payment of ${me}`, paymentTimeout = 120000;
const unconfirmed = description => `${description} was not confirmed. Check the account before you try again.`;
const isForbidden = error => error?.message.endsWith("(forbidden)");
let shownOwners;

function element(tag, properties, ...children) {
  const created = Object.assign(document.createElement(tag), properties);
  created.append(...children);
  return created;
}

function setText(target, text) {
  if (target.textContent !== String(text)) target.textContent = text;
}

// The user may have typed the next values while the form was waiting.
function clearIfUnchanged(form, sent) {
  if (Object.entries(sent).every(([name, value]) => form.elements[name].value === String(value))) form.reset();
}

// A command waits for the connection, and is repeated after a crash. The page shows it until it has a reply. Returns whether it succeeded.
async function send(description, method, args, options) {
  const waiting = $("waiting").appendChild(element("span", {}, `${description} is waiting for the bank…`));
  $("notice").textContent = "";
  try {
    await command(hub, method, args, options);
    return true;
  } catch (error) {
    $("notice").textContent = error.mayHaveHappened ? unconfirmed(description) : error.message;
    return false;
  } finally {
    waiting.remove();
  }
}

// A reload forgets all commands. So the tab keeps a payment until it has a reply, and sends it again with the same id.
async function pay(payment) {
  const { from, id, to, amount, deadline } = payment;
  const [description, timeout] = [`The payment of ${amount} to ${to}`, deadline - Date.now()];
  sessionStorage.setItem(paymentKey, JSON.stringify(payment));
  $("pay").disabled = true;
  if (timeout < 1) $("notice").textContent = unconfirmed(description);
  else if (await send(description, "Transfer", [from, id, to, amount], { timeout })) clearIfUnchanged($("transfer"), { to, amount });
  sessionStorage.removeItem(paymentKey);
  $("pay").disabled = false;
}

function onSubmit(id, handle) {
  $(id).onsubmit = event => {
    event.preventDefault();
    handle(event.target.elements);
  };
}

function showAccount({ balance, owners }) {
  $("details").hidden = false;
  $("forbidden").hidden = true;
  $("balance").textContent = balance;

  // A browser drops a click if its button is replaced meanwhile. A view keeps the parts that have not changed.
  if (owners === shownOwners) return;
  shownOwners = owners;
  const remove = owner => element("button", { onclick: () => send(`The removal of ${owner}`, "RemoveOwner", [account, owner]) }, "Remove");
  $("owners").replaceChildren(...owners.map(owner => element("li", {}, owner, owner === account ? "" : remove(owner))));
}

// The watch tries again by itself, so the account returns if the user becomes an owner.
function onWatchError(error) {
  if (!isForbidden(error)) return console.error(error);
  showAccount({ balance: "–", owners: [] });
  $("details").hidden = true;
  $("forbidden").hidden = false;
}

function showLine({ by, other, amount }) {
  $("lines").prepend(element("li", {}, amount < 0 ? `${by} paid ${-amount} to ${other}` : `${by} sent ${amount} from ${other}`));
}

async function showTable() {
  try {
    const { count, total, richest } = await (await fetch("admin/accounts")).json();

    // The rows change in place, so that their links get every click.
    const rows = $("rows").rows;
    while (rows.length > richest.length) $("rows").deleteRow(-1);
    while (rows.length < richest.length) $("rows").append(element("tr", {}, element("td", {}, element("a")), element("td"), element("td")));
    richest.forEach(({ id, owners, balance }, index) => {
      const [link, { cells }] = [rows[index].querySelector("a"), rows[index]];
      link.href = `?account=${id}`;
      setText(link, id);
      setText(cells[1], owners);
      setText(cells[2], balance);
    });
    const [others, { cells }] = [count - richest.length, $("others")];
    $("others").hidden = others === 0;
    setText(cells[0], `${others} more`);
    setText(cells[1], richest.reduce((rest, { balance }) => rest - balance, total));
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
    clearInterval(loginTimer);
    document.cookie = `bank-user=${name}`;
    location.assign("./");
  } else {
    $("notice").textContent = "You could not be signed in. Try again.";
  }
}

// All tabs share the login, but a connection keeps the user who opened it. So the page starts again when another tab signs in.
const loginTimer = setInterval(() => {
  if (signedIn() === me) return;
  clearInterval(loginTimer);
  hub.stop();
  location.reload();
}, 250);

// A reply can arrive between the two clicks of a double click, so it is not enough to disable a button while it waits.
addEventListener("click", event => {
  if (event.detail < 2 || !event.target.closest("button")) return;
  event.preventDefault();
  event.stopPropagation();
}, { capture: true });
onSubmit("login", ({ user }) => signIn(user.value));
onSubmit("transfer", ({ to, amount }) => pay({
  from: account, id: crypto.getRandomValues(new BigUint64Array(2)).join("-"), to: to.value, amount: amount.valueAsNumber, deadline: Date.now() + paymentTimeout,
}));
onSubmit("share", async ({ user: { value: user } }) => {
  if (await send(`The new owner ${user}`, "AddOwner", [account, user])) clearIfUnchanged($("share"), { user });
});

if (me) {
  document.querySelector("main").hidden = false;
  $("account").textContent = `Account ${account}`;
  watch(hub, "Watch", [account], showAccount, { onError: onWatchError });
  follow(hub, "Lines", [account], showLine, { last: 20, onTrimmed: () => $("lines").replaceChildren() });
  watchStatus(hub, (status, error) => {
    const refusal = error?.statusCode === 401 ? "Please sign in again." : isForbidden(error) ? `Signed in as ${me}` : error?.message;
    $("status").textContent = { live: `Signed in as ${me}`, reconnecting: "Connecting", refused: refusal }[status];
  });
  showTable();
  const payment = JSON.parse(sessionStorage.getItem(paymentKey));
  if (payment) pay(payment);

  // This fails only if the login is not valid, as after a restart with new data. The status then asks for a new one.
  await startWithRetry(hub).catch(() => { document.querySelector("main").hidden = true; });
}
