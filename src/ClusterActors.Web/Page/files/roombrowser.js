// Finds the rooms of one type, and shows a room's worker, subscribers, one-way calls, alarms and state. It starts no room.
import { html, useState } from "./lib/preact.js";
import { count, duration } from "./fleet.js";
import { usePoll } from "./poll.js";
import { indent, roomRows } from "./roomfigures.js";

const typingMs = 200;

// A list reads every partition of the store.
const listPollMs = 10000;

const pathOf = (route, parameters) => `${route}?${new URLSearchParams(parameters)}`;

export function RoomBrowser({ type }) {
  const [{ prefix, earlier }, setSearch] = useState({ prefix: "", earlier: [] });
  const [chosen, choose] = useState();
  const path = pathOf("rooms/list", { type, prefix, after: earlier.at(-1)?.next ?? "" });
  const { reply, at, why, reload } = usePoll(path, { delayMs: typingMs, intervalOf: () => listPollMs });
  const pages = reply ? [...earlier, reply] : earlier;
  const rows = roomRows(pages);
  const submit = event => {
    event.preventDefault();
    if (prefix) choose(prefix);
    setSearch({ prefix, earlier: [] });
    reload();
  };
  return html`<div class="browser">
    <form onSubmit=${submit}>
      <input type="search" placeholder="Id, or its beginning" aria-label="Find rooms by the beginning of their id"
        value=${prefix} onInput=${event => setSearch({ prefix: event.target.value, earlier: [] })}/>
      ${rows.length > 0 && html`<ul>${rows.map(({ id, note, isUnreadable }) => html`<li key=${id}>
        <button type="button" aria-pressed=${id === chosen} onClick=${() => choose(id)}><span>${id}</span><span class=${isUnreadable ? "level-2" : "quiet"}>${note}</span></button>
      </li>`)}</ul>`}
      <${Status} reply=${reply} at=${at} why=${why}/>
      ${reply?.next ? html`<button type="button" onClick=${() => setSearch({ prefix, earlier: pages })}>Show more</button>`
        : reply && !reply.problem && rows.length === 0 && html`<p class="quiet">No room found.</p>`}
    </form>
    ${chosen ? html`<${Room} type=${type} id=${chosen}/>` : html`<p class="quiet">Choose a room to see its state and alarms.</p>`}
  </div>`;
}

function Room({ type, id }) {
  const { reply, at, why } = usePoll(pathOf("rooms/show", { type, id }));
  const alarms = Object.entries(reply?.alarms ?? {}).sort(([, one], [, other]) => one - other);
  return html`<section class="room ${reply && why ? "stale" : ""}">
    <header>
      <h2>${type}/${id}</h2>
      <span class="quiet">${reply && (reply.node ? `running on ${reply.node}` : "not running")}</span>
    </header>
    <${Status} reply=${reply} at=${at} why=${why}/>
    ${reply && html`
      <h3>Alarms</h3>
      ${alarms.length === 0 ? html`<p class="quiet">No alarms.</p>`
        : html`<ul>${alarms.map(([name, due]) => html`<li><div><span>${name}</span><span title=${new Date(due).toISOString()}>${dueText(due)}</span></div></li>`)}</ul>`}
      <h3>Saved state</h3>
      ${reply.state ? html`<pre tabindex="0">${indent(reply.state)}</pre>` : html`<p class="quiet">${reply.problem ? "Unknown." : "No saved state."}</p>`}`}
  </section>`;
}

const dueText = due => `${new Date(due).toLocaleString()} (${due > Date.now() ? `in ${duration(due - Date.now())}` : "due"})`;

function Status({ reply, at, why }) {
  const problem = why && reply ? `Not updated since ${new Date(at).toLocaleTimeString()}. ${why}` : why ?? reply?.problem;
  if (problem) return html`<p class="notice level-2" role="alert">${problem}</p>`;
  if (!reply) return html`<p class="quiet" role="status">Loading …</p>`;
  return reply.silent.length > 0 && html`<p class="notice level-1">No reply from ${reply.silent.join(", ")}. Rooms may be running there.</p>`;
}
