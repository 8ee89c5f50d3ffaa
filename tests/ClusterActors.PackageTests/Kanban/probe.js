// KanbanSpecs adds this script to the sample's page. It makes calls through the page's own client, and checks each state of the DOM.
import { addCard, moveCard, newId, rooms } from "./client.ts";

const columns = ["To do", "Doing", "Done"];
const room = () => rooms.get("board", location.hash.slice(1));
const elements = () => [...document.querySelectorAll("[data-card]")];
const titleOf = element => element.querySelector("b").textContent;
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
  for (const element of elements()) {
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
  if (document.querySelector(".toast")?.textContent) fault(document.querySelector(".toast").textContent);
}).observe(document.body, { subtree: true, childList: true, characterData: true });

let allowed = 0, started = 0, finished = 0, raised = Promise.withResolvers();

// Makes a call when the test allows one more, and checks the DOM as soon as the call has resolved.
async function checked(name, call, isShown) {
  while (started >= allowed) await raised.promise;
  started++;
  try {
    await call();
    if (!isShown()) fault(`${name} is missing from the view.`);
  } catch (error) {
    fault(`${name} has failed: ${error.message}`);
  }
  finished++;
}

// An optimistic change would hide a late view, so only every second move has one.
async function run() {
  const id = newId();
  await checked("The runner", () => addCard(room(), columns[0], "run 0", id), () => elementOf(id));
  for (let step = 1; ; step++) {
    const move = { id, column: columns[step % 3] };
    await checked(`Edit ${step}`, () => room().call("EditCard", { id, title: `run ${step}`, notes: "" }), () => progressOf(elementOf(id)) === 2 * step - 1);
    await checked(`Move ${step}`, () => step % 2 ? moveCard(room(), move) : room().call("MoveCard", move), () => progressOf(elementOf(id)) === 2 * step);
    const added = newId();
    if (step % 10 === 0) await checked(`Add ${step}`, () => addCard(room(), move.column, `added ${step}`, added), () => elementOf(added));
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
  room,
  card: title => elements().find(element => titleOf(element) === title),
  journey: title => seen.get(probe.card(title).dataset.card),
  board: () => elements().map(element => `${columnOf(element)} ${titleOf(element)}`),
  get finished() { return finished; },

  /** Adds cards with long notes, and resolves with the size of the view. */
  async fill(count) {
    await Promise.all(Array.from({ length: count }, async (_, index) => {
      const id = newId(), title = `large ${index}`;
      await addCard(room(), columns[index % 3], title, id);
      await room().call("EditCard", { id, title, notes: id.repeat(250) });
    }));
    return JSON.stringify(await streamed((...all) => room().watch(...all))).length;
  },

  /** Lets four runners make that many more calls. */
  allow(count) {
    if (allowed === 0) for (let runner = 0; runner < 4; runner++) run().catch(error => fault(String(error)));
    allowed += count;
    raised.resolve();
    raised = Promise.withResolvers();
  },

  /** Resolves with the distinct results of all kinds of requests to a board. */
  async reach(id) {
    const board = rooms.get("board", id);
    const requests = [
      board.call("AddComment", { text: "reached" }), board.older({ limit: 5 }),
      ...["watch", "follow", "presence"].map(stream => streamed((...all) => board[stream](...all))),
    ];
    return [...new Set(await Promise.all(requests.map(codeOf)))];
  },
};
