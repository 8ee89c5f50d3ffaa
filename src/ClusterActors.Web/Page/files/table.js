// The tables of one room, and a page of the rows of the chosen one.
import { html, useState } from "./lib/preact.js";
import { bytes, count } from "./fleet.js";
import { usePoll } from "./poll.js";

// A page reads several segments of the store.
const rowsPollMs = 10000;

export function Tables({ type, id, tables }) {
  const [chosen, choose] = useState();
  return html`
    <h3>Tables: <span class="number">${tables.length}</span></h3>
    <ul>${tables.map(table => html`<li key=${table.name}>
      <button type="button" aria-pressed=${table.name === chosen} onClick=${() => choose(table.name === chosen ? undefined : table.name)}>
        <span>${table.name}</span><span class="quiet">${count(table.rows, "row")}, ${bytes(table.bytes)}</span>
      </button>
    </li>`)}</ul>
    ${tables.some(table => table.name === chosen) && html`<${Rows} key=${chosen} type=${type} id=${id} table=${chosen}/>`}`;
}

function Rows({ type, id, table }) {
  // The key after which each page begins, up to the one that is shown.
  const [starts, setStarts] = useState([""]);
  const { reply, why } = usePoll(`rooms/rows?${new URLSearchParams({ type, id, table, after: starts.at(-1) })}`, { intervalOf: () => rowsPollMs });
  const problem = why ?? reply?.problem;

  // A disabled button would lose the keyboard's focus while a page loads.
  const turn = (text, to) => html`<button type="button" aria-disabled=${!to} onClick=${() => to && setStarts(to)}>${text}</button>`;
  return html`
    <div class="actions">
      ${turn("Previous", starts.length > 1 && starts.slice(0, -1))}
      ${turn("Next", reply?.next && [...starts, reply.next])}
    </div>
    ${problem && html`<p class="notice level-2" role="alert">${problem}</p>`}
    ${!reply && !problem && html`<p class="quiet" role="status">Loading …</p>`}
    ${reply?.rows.length > 0 && html`<ul class="rows" tabindex="0" aria-label="Rows of ${table}">
      ${reply.rows.map(row => html`<li key=${row.key}><div><span>${row.key}</span><code>${row.json}</code></div></li>`)}
    </ul>`}`;
}
