// One room: its worker, subscribers, watchers, undelivered one-way calls, jobs, alarms, tables, history and saved state. Showing it does not start it.
import { html, useEffect, useRef } from "./lib/preact.js";
import { post } from "./api.js";
import { useFailure } from "./failure.js";
import { count, duration, number } from "./fleet.js";
import { stateText } from "./jobfigures.js";
import { usePoll } from "./poll.js";
import { indent } from "./roomfigures.js";
import { Tables } from "./table.js";

export function Room({ type, id }) {
  const { reply, at, why, reload } = usePoll(`rooms/show?${new URLSearchParams({ type, id })}`);
  const [failure, attempt] = useFailure();
  const resolve = (action, { key, repeatsEffects }) => attempt(post(`rooms/${action}`, { type, id, key, ...(repeatsEffects && { confirm: true }) }))
    .then(reload);
  const alarms = Object.entries(reply?.alarms ?? {}).sort(([, one], [, other]) => one - other);
  const history = reply?.history;
  return html`<section class="room ${reply && why ? "stale" : ""}">
    <header>
      <h2>${type}/${id}</h2>
      <span class="quiet">${reply && (reply.node ? `running on ${reply.node}` : "not running")}${reply?.watchers > 0 && `, ${count(reply.watchers, "watcher")}`}</span>
    </header>
    <${Status} reply=${reply} at=${at} why=${why}/>
    ${failure && html`<p class="notice level-2" role="alert">${failure}</p>`}
    ${reply && html`
      <${Part} title="Subscribers" count=${reply.subscriberCount}>
        ${reply.subscribers.map(each => html`<li><div><span>${each.user ?? "anonymous"}</span><span class="quiet">${each.connectionId}</span></div></li>`)}
      <//>
      <${Part} title="Waiting one-way calls" count=${reply.waitingCount}>${reply.waiting.map(call => html`<${Call} ...${call}/>`)}<//>
      ${reply.setAsideCount > 0 && html`<${Part} title="Calls set aside" count=${reply.setAsideCount}>
        ${reply.setAside.map(call => html`<${Call} ...${call} onResolve=${action => resolve(action, call)}/>`)}
      <//>`}
      ${reply.jobs.length > 0 && html`<${Part} title="Jobs" count=${reply.jobs.length}>${reply.jobs.map(job => html`<${Job} ...${job}/>`)}<//>`}
      <${Part} title="Alarms" count=${alarms.length}>
        ${alarms.map(([name, due]) => html`<li><div><span>${name}</span>${reply.setAsideAlarms.includes(name)
          ? html`<span class="level-2">set aside</span>`
          : html`<span title=${new Date(due).toISOString()}>${dueText(due)}</span>`}</div></li>`)}
      <//>
      ${reply.tables.length > 0 && html`<${Tables} type=${type} id=${id} tables=${reply.tables}/>`}
      ${history && html`<${Part} title="History" count=${history.last - history.first + 1}>
        ${history.newest.map((json, index) => html`<li><div><code>${json}</code><span class="quiet number">${number.format(history.last - index)}</span></div></li>`)}
      <//>`}
      <h3>Saved state</h3>
      ${reply.state ? html`<pre tabindex="0">${indent(reply.state)}</pre>` : html`<p class="quiet">${reply.problem ? "Unknown." : "No saved state."}</p>`}`}
  </section>`;
}

/** Shows a room that another panel has named. */
export function RoomDialog({ type, id, onEnd }) {
  const dialog = useRef();
  useEffect(() => dialog.current.showModal(), []);
  return html`<dialog ref=${dialog} onClose=${onEnd} aria-label="The room ${type}/${id}">
    <div class="browser"><${Room} type=${type} id=${id}/></div>
    <form method="dialog"><div class="row"><button autofocus>Close</button></div></form>
  </dialog>`;
}

/** A heading with the full count, and the items that the reply lists. */
const Part = ({ title, count, children }) => html`
  <h3>${title}: <span class="number">${count === undefined ? "unknown" : number.format(count)}</span></h3>
  ${children.length > 0 && html`<ul>${children}</ul>`}
  ${count > children.length && html`<p class="quiet">and ${number.format(count - children.length)} more</p>`}`;

const Call = ({ type, id, call, json, failures, retryAt, problem, repeatsEffects, onResolve }) => html`<li>
  <div><span title=${json}>${call} to ${type}/${id}</span>${failures > 0 && html`<span class="level-2">failures: ${failures}</span>`}</div>
  ${problem && html`<div class="quiet">${problem}${retryAt && !onResolve && ` Next attempt: ${dueText(retryAt)}.`}</div>`}
  ${onResolve && html`<div class="actions">
    <button onClick=${() => (!repeatsEffects || confirm(`The calls that ${call} has made to other rooms will take effect again. Retry it?`)) && onResolve("retry")}>
      Retry${repeatsEffects && " …"}
    </button>
    <button onClick=${() => confirm(`Drop the call ${call} to ${type}/${id} for good?`) && onResolve("drop")}>Drop …</button>
  </div>`}
</li>`;

const Job = ({ name, input, state, attempt, failures, retryAt, problem }) => html`<li>
  <div>
    <span>${name} (${input})</span>
    <span class=${failures > 0 ? "level-2" : "quiet"}>${[state && stateText(state), attempt > 0 && `attempt ${attempt}`].filter(Boolean).join(", ") || "waiting"}</span>
  </div>
  ${problem && html`<div class="quiet">${problem}${retryAt && ` Next attempt: ${dueText(retryAt)}.`}</div>`}
</li>`;

const dueText = due => `${new Date(due).toLocaleString()} (${due > Date.now() ? `in ${duration(due - Date.now())}` : "due"})`;

/** Says that a reply is loading, stale, incomplete or an error. */
export function Status({ reply, at, why }) {
  const problem = why && reply ? `Not updated since ${new Date(at).toLocaleTimeString()}. ${why}` : why ?? reply?.problem;
  if (problem) return html`<p class="notice level-2" role="alert">${problem}</p>`;
  if (!reply) return html`<p class="quiet" role="status">Loading …</p>`;
  return reply.silent.length > 0 && html`<p class="notice level-1">No reply from ${reply.silent.join(", ")}. Rooms may be running there.</p>`;
}
