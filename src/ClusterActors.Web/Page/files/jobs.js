// The jobs panel: the schedules, and for operators the jobs page by page, with the orders that apply to each.
import { html, useState } from "./lib/preact.js";
import { post } from "./api.js";
import { withSeq } from "./commands.js";
import { useFailure } from "./failure.js";
import { number } from "./fleet.js";
import { ordersFor, setAsideCount, showsWork, since, stateText, timeText, until } from "./jobfigures.js";
import { usePoll } from "./poll.js";
import { Schedules } from "./schedules.js";

// A page reads the record of each of its rooms.
const pollMs = 5000;

const filters = { "": "All", "running": "Running", "waiting": "Waiting", "failing": "Failing", "set-aside": "Set aside" };
const buttons = { retry: "Retry", cancel: "Cancel …", drop: "Drop …" };
const levels = { "failing": "level-1", "set-aside": "level-2" };
const questions = {
  cancel: job => `Stop the job ${job.name} of ${job.type}/${job.id}, and set it aside?`,
  drop: job => `Drop the ${job.kind} ${job.name} of ${job.type}/${job.id} for good?`,
  run: (schedule, isRepeat) => isRepeat
    ? `The last order to run ${schedule.name} had no reply. Send it again? If it has started a run, this starts no second one.`
    : `Run the schedule ${schedule.name} now?`,
};

/** @param rooms The result of useRooms, which has what viewers may see. */
export function Jobs({ rooms, isOperator, onRoom }) {
  const { view } = rooms;
  if (!view || view.hosts.length === 0) return null;
  if (isOperator) return html`<${Controls} rooms=${rooms} onRoom=${onRoom}/>`;
  return html`<section id="jobs" class="card data jobs ${rooms.why ? "stale" : ""}">
    <header><h2>Jobs and schedules</h2><span class="quiet">Sign in as an operator to see the jobs.</span></header>
    <${Schedules} schedules=${view.schedules}/>
  </section>`;
}

function Controls({ rooms, onRoom }) {
  // Each page is known by its value of "after".
  const [{ state, pages }, setPlace] = useState({ state: "", pages: [""] });
  const [isBusy, setIsBusy] = useState(false);
  const [failure, attempt] = useFailure();
  const [postOnce] = useState(() => withSeq(post));
  const list = usePoll(`jobs?${new URLSearchParams({ state, after: pages.at(-1) })}`, { intervalOf: () => pollMs });
  const schedules = usePoll(rooms.view.schedules.length > 0 && "schedules", { intervalOf: () => pollMs });
  const send = async (path, order, subject, body) => {
    const route = `${path}/${order}`;
    if (questions[order] && !confirm(questions[order](subject, postOnce.repeats(route, body)))) return;
    setIsBusy(true);
    await attempt((order === "run" ? postOnce : post)(route, body));
    setIsBusy(false);
    [list, schedules, rooms].forEach(poll => poll.reload());
  };
  const onJobOrder = (order, job) => send("jobs", order, job, { type: job.type, id: job.id, key: job.key });
  const onScheduleOrder = (order, schedule) => send("schedules", order, schedule, { name: schedule.name });
  const { jobs, next } = list.reply ?? {};
  const why = list.why ?? schedules.why;
  const isAlert = why && showsWork(rooms.view, jobs);
  const setAside = setAsideCount(rooms.view);
  return html`<section id="jobs" class="card data jobs ${why ? "stale" : ""}">
    <header><h2>Jobs and schedules</h2></header>
    ${isAlert && html`<p class="notice level-2" role="alert">${jobs && "This view is stale. "}${why}</p>`}
    ${failure && html`<p class="notice level-2" role="alert">${failure}</p>`}
    <${Schedules} schedules=${schedules.reply?.schedules ?? rooms.view.schedules} onOrder=${onScheduleOrder} isBusy=${isBusy}/>
    <div class="ranges" role="group" aria-label="State of the listed jobs">
      ${Object.entries(filters).map(([value, title]) => html`<button aria-pressed=${value === state} onClick=${() => setPlace({ state: value, pages: [""] })}>
        ${title}${value === "set-aside" && setAside > 0 && ` (${number.format(setAside)})`}
      </button>`)}
    </div>
    ${jobs?.length > 0 && html`<table class="fleet list">
      <thead><tr><th>Job</th><th>State</th><th>Age</th><th>Attempt</th><th>Next attempt</th><th aria-label="Commands"></th></tr></thead>
      <tbody>${jobs.map(job => html`<${Job} key=${`${job.type}/${job.id} ${job.key}`} job=${job} onOrder=${onJobOrder} onRoom=${onRoom} isBusy=${isBusy}/>`)}</tbody>
    </table>`}
    <footer>
      ${!jobs && !why && html`<span class="quiet" role="status">Loading …</span>`}
      ${why && !isAlert && html`<span class="quiet" role="status">${why}</span>`}
      ${jobs?.length === 0 && !why
        && html`<span class="quiet">${next || pages.length > 1 ? "No such jobs on this page." : state ? "No such jobs." : "No jobs."}</span>`}
      ${pages.length > 1 && html`<button onClick=${() => setPlace({ state, pages: pages.slice(0, -1) })}>Previous page</button>`}
      ${next && html`<button onClick=${() => setPlace({ state, pages: [...pages, next] })}>Next page</button>`}
    </footer>
  </section>`;
}

function Job({ job, onOrder, onRoom, isBusy }) {
  const { type, id, kind, name, detail, state, attempt, failures, crashes, startedAt, runningSince, next, problem } = job;
  const setbacks = [failures > 0 && `failures: ${number.format(failures)}`, crashes > 0 && `crashes: ${number.format(crashes)}`].filter(Boolean).join(", ");
  return html`<tr class="server">
    <td>
      <button class="plain link" onClick=${() => onRoom({ type, id })}>${type}/${id}</button> ${kind === "job" ? "" : `${kind} `}${name}${detail && html` <span class="quiet">${kind === "call" ? `to ${detail}` : detail}</span>`}
      ${problem && html`<span class="why">${problem}</span>`}
    </td>
    <td class=${levels[state] ?? ""}>${stateText(state)}${runningSince && html`<span class="why">for ${since(runningSince)}</span>`}</td>
    <td class="number" data-name="age">${startedAt ? since(startedAt) : "–"}</td>
    <td class="number" data-name="attempt">${attempt > 0 ? number.format(attempt) : "–"}${setbacks && html`<span class="why">${setbacks}</span>`}</td>
    <td data-name="next attempt" title=${next && timeText(next)}>${next ? until(next) : "–"}</td>
    <td class="orders">${ordersFor(job).map(order => html`<button key=${order} disabled=${isBusy} onClick=${() => onOrder(order, job)}>${buttons[order]}</button>`)}</td>
  </tr>`;
}
