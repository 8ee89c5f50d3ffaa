// The rooms panels: running rooms, calls, errors and durations by type and worker, and the busiest rooms.
import { html, useState } from "./lib/preact.js";
import { rateText } from "./activityfigures.js";
import { Amount, CallCells, CallHeadings } from "./calls.js";
import { count } from "./fleet.js";
import { usePoll } from "./poll.js";
import { RoomBrowser } from "./roombrowser.js";
import { roomTypes } from "./roomfigures.js";
import { useShortList } from "./shortlist.js";

const pollMs = 2000;

// Most fleets have no rooms.
const idlePollMs = 10000;

const maxBusyRooms = 5;

export const hasRooms = view => view !== undefined && view.hosts.length + view.silent.length > 0;

/** Polls the rooms. Returns the last reply as "view", its rows as "types", "why" while it is stale, and "reload". */
export function useRooms(activity) {
  const { reply: view, at, before, why, reload } = usePoll("rooms", { intervalOf: view => hasRooms(view) ? pollMs : idlePollMs });
  return { view, types: view && roomTypes(view, before?.reply, (at - before?.at) / 1000, activity), why, reload };
}

export function Rooms({ view, types, why, busiest, isOperator, onRoom }) {
  const [open, setOpen] = useState();
  const [browsed, setBrowsed] = useState();
  if (!hasRooms(view)) return null;
  return html`<div class="pair ${browsed ? "stacked" : ""}">
    <section id="rooms" class="card data rooms ${why ? "stale" : ""}">
      <header>
        <h2>Rooms</h2>
        <span class="quiet">${why ? `This view is stale. ${why}` : view.silent.length > 0 ? `No reply from ${view.silent.join(", ")}.` : "last minute"}</span>
      </header>
      <table class="fleet calls">
        <thead><tr><th>Type</th><th>Running on</th><th class="right">Running</th><${CallHeadings}/></tr></thead>
        <tbody>${types.map(row => html`
          <tr key=${row.type} class="server">
            <td><button class="plain name" aria-expanded=${browsed === row.type} onClick=${() => setBrowsed(browsed === row.type ? undefined : row.type)}>${row.type}</button></td>
            <td data-name="running on"><button class="plain link" aria-expanded=${open === row.type} onClick=${() => setOpen(open === row.type ? undefined : row.type)}>${placesOf(row)}</button></td>
            <${Figures} ...${row}/>
          </tr>
          ${open === row.type && row.workers.map(worker => html`<tr key=${`${row.type} ${worker.node}`} class="server part"><td></td><td>${worker.node}</td><${Figures} ...${worker}/></tr>`)}
          ${browsed === row.type && html`<tr key=${`${row.type}/`} class="details"><td colspan="8">
            ${isOperator ? html`<${RoomBrowser} type=${row.type}/>` : html`<p class="quiet">Sign in as an operator to see the rooms and their state.</p>`}
          </td></tr>`}`)}
        </tbody>
      </table>
    </section>
    ${isOperator && html`<${Busiest} rooms=${busiest} onRoom=${onRoom}/>`}
  </div>`;
}

function placesOf({ workers }) {
  if (workers.length === 0) return "not registered";
  const running = workers.filter(worker => worker.live > 0);
  return running.length === 1 ? running[0].node : running.length === 0 ? "none" : count(running.length, "instance");
}

const Figures = ({ live, calls, perSecond }) => html`<${Amount} name="running" value=${live}/><${CallCells} calls=${calls} perSecond=${perSecond}/>`;

function Busiest({ rooms = [], onRoom }) {
  const [shown, more] = useShortList(rooms, maxBusyRooms, "rooms");
  return html`<section class="card data busiest">
    <header><h2>Busiest rooms</h2><span class="quiet">calls/s</span></header>
    ${rooms.length === 0 && html`<p class="quiet empty">No room has had a call in the last seconds.</p>`}
    <ol>${shown.map(room => html`<li key=${`${room.type}/${room.id} ${room.node}`}>
      <button class="plain link" title="${room.type}/${room.id}" onClick=${() => onRoom(room)}>${room.type}/${room.id}</button>
      <span class="quiet">${room.node}</span>
      <span class="number">${rateText(room.callsPerSecond)}</span>
      <span class="bar" aria-hidden="true"><i style=${{ width: `${100 * room.callsPerSecond / rooms[0].callsPerSecond}%` }}></i></span>
    </li>`)}</ol>
    ${more}
  </section>`;
}
