// The rooms panel: running rooms, call rates, durations and failures by type and worker.
import { html, useState } from "./lib/preact.js";
import { count, number } from "./fleet.js";
import { usePoll } from "./poll.js";
import { RoomBrowser } from "./roombrowser.js";
import { overdueAlarms, roomTypes, total } from "./roomfigures.js";

const pollMs = 2000;

// Most fleets have no rooms.
const idlePollMs = 10000;

const rate = value => value === undefined ? "–" : number.format(value < 10 ? Math.round(value * 10) / 10 : Math.round(value));
const milliseconds = value => value === undefined ? "–" : `${number.format(Number(value.toPrecision(2)))} ms`;
const hasRooms = view => view.hosts.length + view.silent.length > 0;

/** Polls the rooms. Returns the last reply as "view", its rows as "types", "why" while it is stale, and "reload". */
export function useRooms(isAllowed) {
  const { reply: view, at, before, why, reload } = usePoll(isAllowed && "rooms", { intervalOf: view => hasRooms(view) ? pollMs : idlePollMs });
  return { view, types: view && roomTypes(view, before?.reply, (at - before?.at) / 1000), why, reload };
}

export function Rooms({ view, types, why, isOperator }) {
  const [open, setOpen] = useState();
  const [browsed, setBrowsed] = useState();
  if (!view || !hasRooms(view)) return null;
  const all = total(types);
  return html`<section class="card data rooms ${why ? "stale" : ""}">
    <header>
      <h2>Rooms</h2>
      <span class="quiet">${why ? `This view is stale. ${why}` : view.silent.length > 0 ? `No reply from ${view.silent.join(", ")}.` : ""}</span>
    </header>
    <dl class="totals">
      <div><dt>Running rooms</dt><dd class="number">${number.format(all.live)}</dd></div>
      <div><dt>Calls per second</dt><dd class="number">${rate(all.calls)}</dd></div>
      <div><dt>Failures per second</dt><dd class="number">${rate(all.failures)}</dd></div>
      <div><dt>Overdue alarms</dt><dd class="number">${number.format(overdueAlarms(view))}</dd></div>
    </dl>
    <table class="fleet">
      <thead><tr>
        <th>Type</th><th>Workers</th><th class="right">Running</th><th class="right">Calls/s</th><th class="right">Failures/s</th><th class="right">Mean duration</th>
      </tr></thead>
      <tbody>${types.map(row => html`
        <tr key=${row.type} class="server">
          <td><button class="plain name" aria-expanded=${browsed === row.type} onClick=${() => setBrowsed(browsed === row.type ? undefined : row.type)}>${row.type}</button></td>
          <td><button aria-expanded=${open === row.type} onClick=${() => setOpen(open === row.type ? undefined : row.type)}>${count(row.workers.length, "worker")}</button></td>
          <${Figures} ...${row}/>
        </tr>
        ${open === row.type && row.workers.map(worker => html`<tr key=${`${row.type} ${worker.node}`} class="server quiet"><td></td><td>${worker.node}</td><${Figures} ...${worker}/></tr>`)}
        ${browsed === row.type && html`<tr key=${`${row.type}/`} class="details"><td colspan="6">
          ${isOperator ? html`<${RoomBrowser} type=${row.type}/>` : html`<p class="quiet">Sign in as an operator to see the rooms and their state.</p>`}
        </td></tr>`}`)}
      </tbody>
    </table>
  </section>`;
}

const Figures = ({ live, calls, failures, meanMs }) =>
  Object.entries({ "running": number.format(live), "calls/s": rate(calls), "failures/s": rate(failures), "mean duration": milliseconds(meanMs) })
    .map(([label, text]) => html`<td class="right number" data-name=${label}>${text}</td>`);
