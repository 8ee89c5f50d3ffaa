// Finds the rooms of one type, and shows the chosen one. It starts no room.
import { html, useState } from "./lib/preact.js";
import { usePoll } from "./poll.js";
import { Room, Status } from "./room.js";
import { roomRows } from "./roomfigures.js";

const typingMs = 200;

// A list reads every partition of the store.
const listPollMs = 10000;

export function RoomBrowser({ type }) {
  const [{ prefix, earlier }, setSearch] = useState({ prefix: "", earlier: [] });
  const [chosen, choose] = useState();
  const path = `rooms/list?${new URLSearchParams({ type, prefix, after: earlier.at(-1)?.next ?? "" })}`;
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
    ${chosen ? html`<${Room} key=${chosen} type=${type} id=${chosen}/>` : html`<p class="quiet">Choose a room to see its state, jobs and history.</p>`}
  </div>`;
}
