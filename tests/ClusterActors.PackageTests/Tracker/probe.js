// TrackerSpecs adds this script to the sample's page. It makes calls through the page's own client, and checks each state of the DOM.
import { moveIssue, rooms } from "./client.ts";

const columns = ["Todo", "Doing", "Done"];
const workspace = () => new URLSearchParams(location.hash.slice(1)).get("workspace");
const room = () => rooms.get("workspace", workspace());
const elements = () => [...document.querySelectorAll("[data-card]")];
const titleOf = element => element.querySelector(".title").textContent;
const columnOf = element => columns.indexOf(element.closest("[data-column]").dataset.column);
const elementOf = id => document.querySelector(`[data-card="${id}"]`);

const faults = [];
const fault = text => faults.length < 20 && faults.push(`${new Date().toISOString().slice(11, 23)} ${text}`);
addEventListener("error", event => fault(event.message));
addEventListener("unhandledrejection", event => fault(String(event.reason)));

// A runner is a card that gets the title "run N", then moves to column N % 3, then gets "run N+1", and so on.
// So its element tells how many of those calls the page shows.
function progressOf(element) {
  const step = Number(titleOf(element).slice("run ".length));
  return columnOf(element) === step % 3 ? 2 * step : 2 * step - 1;
}

// For each card, the progress of a runner, or else the columns in which it has been.
const seen = new Map();

new MutationObserver(() => {
  const shown = new Set();

  // Imported cards have a capital letter. They leave the board when others arrive above them.
  for (const element of elements().filter(element => /^[a-z]/.test(titleOf(element)))) {
    const id = element.dataset.card;
    const before = seen.get(id);
    if (shown.has(id)) fault(`${titleOf(element)} appears twice.`);
    shown.add(id);
    if (titleOf(element).startsWith("run ")) {
      seen.set(id, progressOf(element));
      if (progressOf(element) < before) fault(`A card has jumped back from ${before} to ${progressOf(element)}.`);
    } else if (before?.at(-1) !== columnOf(element)) {
      seen.set(id, [...before ?? [], columnOf(element)]);
    }
  }
  if (shown.size < seen.size) fault(`${seen.size - shown.size} cards have disappeared.`);
  if (document.querySelector(".failed, .problem")) fault(document.querySelector(".failed, .problem").textContent);
}).observe(document.body, { subtree: true, childList: true, characterData: true });

let allowed = 0, started = 0, finished = 0, raised = Promise.withResolvers();

// Makes a call when the test allows one more, and checks the DOM as soon as the call has resolved.
async function checked(name, call, isShown) {
  while (started >= allowed) await raised.promise;
  started++;
  try {
    const reply = await call();
    if (!isShown(reply)) fault(`${name} is missing from the board or the list.`);
    return reply;
  } catch (error) {
    fault(`${name} has failed: ${error.message}`);
  } finally {
    finished++;
  }
}

// A second query, beside that of the board.
let list = [];
const listed = id => list.find(card => card.id === id);
const add = (status, title) => checked(title, () => room().call("AddIssue", { project: "GEN", status, title }), id => elementOf(id) && listed(id));

// An optimistic change would hide a late result, so only every second move has one.
async function run() {
  const id = await add(columns[0], "run 0");
  for (let step = 1; ; step++) {
    const move = { id, status: columns[step % 3] };
    const edit = { id, title: `run ${step}`, was: `run ${step - 1}` };
    await checked(`Edit ${step}`, () => room().call("SetTitle", edit), () => progressOf(elementOf(id)) === 2 * step - 1 && listed(id).title === edit.title);
    await checked(
      `Move ${step}`, () => step % 2 ? moveIssue(room(), move) : room().call("MoveIssue", move),
      () => progressOf(elementOf(id)) === 2 * step && listed(id).status === move.status);
    if (step % 10 === 0) await add(move.status, `added ${step}`);
  }
}

const codeOf = promise => promise.then(() => "allowed", error => error.code);
const streamed = open => new Promise((resolve, reject) => {
  const end = settle => value => {
    stop();
    settle(value);
  };
  const stop = open(end(resolve), { onError: end(reject) });
});

window.probe = {
  faults,
  workspace,
  room,
  card: title => elements().find(element => titleOf(element) === title),
  journey: title => seen.get(probe.card(title).dataset.card),
  board: () => elements().map(element => `${columnOf(element)} ${titleOf(element)}`),
  total: () => [...document.querySelectorAll(".column h2 small")].reduce((sum, count) => sum + Number(count.textContent.replace(/\D/g, "")), 0),
  get finished() { return finished; },

  /** Lets four runners make that many more calls. */
  allow(count) {
    if (allowed === 0) {
      room().query("FindIssues", { text: "", limit: 100 }).watch(found => list = found.items);
      for (let runner = 0; runner < 4; runner++) run().catch(error => fault(String(error)));
    }
    allowed += count;
    raised.resolve();
    raised = Promise.withResolvers();
  },

  /** Resolves with the distinct results of all kinds of requests to a workspace. */
  async reach(id) {
    const other = rooms.get("workspace", id);
    const query = other.query("FindIssues", { text: "run", limit: 5 });
    const requests = [
      other.call("AddProject", { name: "Reached" }), other.call("FindIssues", query.input), streamed((...all) => query.watch(...all)),
      ...["watch", "presence"].map(stream => streamed((...all) => other[stream](...all))),
    ];
    return [...new Set(await Promise.all(requests.map(codeOf)))];
  },
};
