// The tiles below the summary: the application's main figures, with their last five minutes.
import { html } from "./lib/preact.js";
import { isSlow, latencyText, levelOfCalls, projectionState, rateText } from "./activityfigures.js";
import { count, duration, Level, number, totals } from "./fleet.js";
import { setAsideCount } from "./jobfigures.js";

export function Overview({ activity, why, rows, rooms }) {
  const { hubCalls, hubTimeline, roomCalls, roomTimeline, jobs, projections } = activity;
  const streams = activity.hubs.flatMap(hub => hub.methods).reduce((total, method) => total + method.streams, 0);
  const hasRooms = activity.rooms.length > 0;
  const hasHubs = activity.hubs.length > 0;
  const errors = hubCalls.errors + roomCalls.errors;
  const recent = values => values.slice(-stepsSinceStart(rows, hubTimeline.step));
  const setAside = setAsideCount(rooms.view);
  return html`<dl class="overview ${why ? "stale" : ""}">
    ${hasHubs && html`<${Calls} title="Hub calls" calls=${hubCalls} values=${recent(hubTimeline.calls)}/>`}
    ${hasRooms && html`<${Calls} title="Room calls" calls=${roomCalls} values=${recent(roomTimeline.calls)}/>`}
    <${Tile} title="Errors" value=${number.format(errors)} unit="/min" level=${Math.max(levelOfCalls(hubCalls), levelOfCalls(roomCalls))}
      note=${errors > 0 ? `${number.format(hubCalls.errors)} in hubs, ${number.format(roomCalls.errors)} in rooms` : "none in the last minute"}>
      <${Bars} values=${recent(hubTimeline.errors.map((amount, step) => amount + roomTimeline.errors[step]))}/>
    <//>
    <div class="card facts-tile">
      <${Fact} title="Connections" value=${number.format(totals(rows).clients)} note=${hasHubs && count(streams, "open stream")}/>
      ${hasRooms && html`<${Fact} title="Jobs running" value=${number.format(jobs.running)} level=${setAside > 0 ? Level.warning : Level.fact}
        note=${setAside > 0 ? `${number.format(setAside)} set aside` : `${number.format(jobs.waiting)} waiting`}/>`}
      ${projections.length > 0 && html`<${Fact} title="Projection lag" value=${duration(Math.max(...projections.map(each => each.lagMs)))}
        level=${Math.max(...projections.map(each => projectionState(each).level))} note=${`${number.format(projections.reduce((total, each) => total + each.failing, 0))} failing`}/>`}
    </div>
  </dl>`;
}

// A fleet that has just started fills the lines, as it does the plots.
const stepsSinceStart = (rows, step) => Math.ceil(Math.max(60, ...rows.map(server => (server.uptime ?? 0) / 1000)) / step);

const tone = level => level > Level.fact ? `level-${level}` : "";

const Calls = ({ title, calls, values }) => html`
  <${Tile} title=${title} value=${rateText(calls.perSecond)} unit="/s"
    note=${calls.p99Ms == null ? "no timed calls" : html`<span class=${isSlow(calls) ? "level-1" : ""}>99 % within ${latencyText(calls.p99Ms)}</span>`}>
    <${Area} values=${values}/>
  <//>`;

const Tile = ({ title, value, unit, note, level, children }) => html`<div class="card tile">
  <dt>${title}</dt>
  <dd><b class="number ${tone(level)}">${value}</b><small>${unit}</small><span class="note">${note}</span>${children}</dd>
</div>`;

const Fact = ({ title, value, note, level }) => html`<dt>${title}</dt><dd class="number"><b>${value}</b><span class="note ${tone(level)}">${note}</span></dd>`;

const height = 30;

const scaled = values => {
  const highest = Math.max(...values, 1);
  return values.map(value => value / highest * (height - 2));
};

const Spark = ({ steps, children }) => html`<svg class="spark" viewBox="0 0 ${steps} ${height}" preserveAspectRatio="none" aria-hidden="true">
  <title>Up to the last five minutes</title>${children}
</svg>`;

function Area({ values }) {
  const last = values.length - 1;
  const line = scaled(values).map((value, step) => `${step},${height - 1 - value}`).join(" ");
  return html`<${Spark} steps=${last}><polygon points="0,${height} ${line} ${last},${height}"/><polyline points=${line}/><//>`;
}

const Bars = ({ values }) => html`<${Spark} steps=${values.length}>
  <line x1="0" x2=${values.length} y1=${height - 1} y2=${height - 1}/>
  ${scaled(values).map((value, step) => value > 0 && html`<rect x=${step + 0.15} width="0.7" y=${height - 2 - value} height=${value + 2}/>`)}
<//>`;
