const { roomsOf, watchStatus, retryForever, startWithRetry, withConnectTimeout } = ClusterActors;
const [model, status, lines, draft, waiting, notice, send, stop] =
  ["model", "status", "lines", "draft", "waiting", "notice", "send", "stop"].map(id => document.getElementById(id));
const form = document.querySelector("form");

// The address names the conversation, so a reload or a second window shows the same one.
if (!location.hash) history.replaceState(null, "", `#${crypto.getRandomValues(new BigUint64Array(2)).join("")}`);
const id = location.hash.slice(1);
addEventListener("hashchange", () => location.reload());

const connection = new signalR.HubConnectionBuilder().withUrl("chat", withConnectTimeout()).withAutomaticReconnect(retryForever).build();
/** @type {import("../rooms.js").RoomClient} */
const rooms = roomsOf(connection);
const chat = rooms.get("ai-chat", id);
let newestDraft = "", newestRole, isAnswering = false, endTimer;

chat.watch(view => {
  model.textContent = view.model || "Scripted answers, not a real model";

  // The view and the history arrive separately. The last draft stays until its line replaces it, or for a second if that line was erased.
  newestDraft = view.draft;
  stop.hidden = !view.isAnswering;
  clearTimeout(endTimer);
  if (view.isAnswering) showDraft(true);
  else endTimer = setTimeout(showDraft, 1000, false);
});

function showDraft(isShown) {
  isAnswering = isShown;
  draft.textContent = newestDraft;
  draft.hidden = !isAnswering || newestRole !== "user";
}

// A call waits for the connection, and is repeated until it has a reply. The page shows it meanwhile. Returns whether it succeeded.
async function track(description, call) {
  const line = waiting.appendChild(Object.assign(document.createElement("p"), { textContent: `Waiting to ${description}` }));
  notice.textContent = "";
  try {
    await call;
    return true;
  } catch (error) {
    notice.textContent = error.message;
    return false;
  } finally {
    line.remove();
  }
}

chat.follow(showLine, {
  onErased: number => lines.querySelector(`[data-number="${number}"]`)?.remove(),
  onTrimmed: () => lines.replaceChildren(),
});

function showLine({ role, text }, number) {
  const line = Object.assign(document.createElement("p"), { className: role, textContent: text });
  const erase = Object.assign(document.createElement("button"), { ariaLabel: "Erase this line" });
  erase.onclick = () => track(`erase “${text}”`, chat.call("Erase", { number }));
  line.dataset.number = number;
  line.append(erase);
  lines.append(line);
  if (role !== "user") notice.textContent = "";
  newestRole = role;
  showDraft(isAnswering);
}

// A reply can arrive between the two clicks of a double click, so it is not enough to disable a button while it waits.
addEventListener("click", event => {
  if (event.detail < 2 || !event.target.closest("button")) return;
  event.preventDefault();
  event.stopPropagation();
}, { capture: true });
stop.onclick = () => track("stop the answer", chat.call("StopAnswer"));
form.oninput = () => notice.textContent = "";
form.onsubmit = async event => {
  event.preventDefault();
  const text = form.question.value;
  form.question.value = "";
  document.querySelector("main").scrollTop = 0;
  if (await track(`send “${text}”`, chat.call("Ask", { text: text.trim() }))) return;
  if (form.question.value) notice.append(` Your question was “${text}”.`);
  else form.question.value = text;
};

watchStatus(connection, (state, error) => {
  status.textContent = { live: "", reconnecting: "Connecting", refused: error?.message }[state];
  send.disabled = stop.disabled = state !== "live";
});
await startWithRetry(connection);
