// Finds the rooms of one type, and shows a room's worker, alarms and state. It starts no room.
import { html, useEffect, useState } from "./lib/preact.js";
import { get } from "./api.js";
import { duration } from "./fleet.js";
import { indent, roomRows } from "./roomfigures.js";

const typingMs = 200;

/** Requests a route whenever its parameters change. Returns the reply as "reply" or the error as "why", and "reload". */
function useQuery(route, parameters, delayMs = 0) {
  const path = `${route}?${new URLSearchParams(parameters)}`;
  const [result, setResult] = useState({});
  const [round, setRound] = useState(0);
  useEffect(() => {
    let ended;
    const show = outcome => ended || setResult({ path, ...outcome });
    const timer = setTimeout(() => get(path).then(reply => show({ reply }), error => show({ why: error.message })), delayMs);
    return () => {
      ended = true;
      clearTimeout(timer);
    };
  }, [path, round]);
  return { ...result.path === path && result, reload: () => setRound(round + 1) };
}

export function RoomBrowser({ type }) {
  const [{ prefix, earlier }, setSearch] = useState({ prefix: "", earlier: [] });
  const [chosen, choose] = useState();
  const { reply, why, reload } = useQuery("rooms/list", { type, prefix, after: earlier.at(-1)?.next ?? "" }, typingMs);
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
      <${Status} reply=${reply} why=${why}/>
      ${reply?.next ? html`<button type="button" onClick=${() => setSearch({ prefix, earlier: pages })}>Show more</button>`
        : reply && !reply.problem && rows.length === 0 && html`<p class="quiet">No room found.</p>`}
    </form>
    ${chosen ? html`<${Room} type=${type} id=${chosen}/>` : html`<p class="quiet">Choose a room to see its state and alarms.</p>`}
  </div>`;
}

function Room({ type, id }) {
  const { reply, why, reload } = useQuery("rooms/show", { type, id });
  const alarms = Object.entries(reply?.alarms ?? {}).sort(([, one], [, other]) => one - other);
  return html`<section class="room">
    <header>
      <h2>${type}/${id}</h2>
      <span class="quiet">${reply && (reply.node ? `running on ${reply.node}` : "not running")}</span>
      <button onClick=${reload}>Refresh</button>
    </header>
    <${Status} reply=${reply} why=${why}/>
    ${reply && html`
      <h3>Alarms</h3>
      ${alarms.length === 0 ? html`<p class="quiet">No alarms.</p>`
        : html`<ul>${alarms.map(([name, due]) => html`<li><div><span>${name}</span><span title=${new Date(due).toISOString()}>${dueText(due)}</span></div></li>`)}</ul>`}
      <h3>Saved state</h3>
      ${reply.state ? html`<pre tabindex="0">${indent(reply.state)}</pre>` : html`<p class="quiet">${reply.problem ? "Unknown." : "No saved state."}</p>`}`}
  </section>`;
}

const dueText = due => `${new Date(due).toLocaleString()} (${due > Date.now() ? `in ${duration(due - Date.now())}` : "due"})`;

function Status({ reply, why = reply?.problem }) {
  if (why) return html`<p class="notice level-2" role="alert">${why}</p>`;
  if (!reply) return html`<p class="quiet" role="status">Loading …</p>`;
  return reply.silent.length > 0 && html`<p class="notice level-1">No reply from ${reply.silent.join(", ")}. Rooms may be running there.</p>`;
}
