// The schedules of the fleet, with their last and next runs.
import { html } from "./lib/preact.js";
import { scheduleState, since, timeText, until } from "./jobfigures.js";

/** @param onOrder Called with an order and a schedule. Without it, there are no buttons. */
export const Schedules = ({ schedules, onOrder, isBusy }) => schedules.length > 0 && html`<table class="fleet schedules">
  <thead><tr><th>Schedule</th><th>State</th><th>Last success</th><th>Next run</th>${onOrder && html`<th aria-label="Commands"></th>`}</tr></thead>
  <tbody>${schedules.map(schedule => html`<${Schedule} key=${schedule.name} schedule=${schedule} onOrder=${onOrder} isBusy=${isBusy}/>`)}</tbody>
</table>`;

function Schedule({ schedule, onOrder, isBusy }) {
  const { name, cron, zone, isRunning, isPaused, runningSince, lastSuccess, lastFailure, problem, next } = schedule;
  const { level, text } = scheduleState(schedule);
  return html`<tr class="server">
    <td>
      <strong>${name}</strong> <code>${cron}</code> <span class="quiet">${zone}</span>
      ${problem && html`<span class="why">Last error${lastFailure && `, ${timeText(lastFailure)}`}: ${problem}</span>`}
    </td>
    <td class=${level ? `level-${level}` : ""}>${text}${runningSince && html`<span class="why">for ${since(runningSince)}</span>`}</td>
    <td data-name="last success">${lastSuccess ? html`${since(lastSuccess)} ago<span class="why">${timeText(lastSuccess)}</span>` : "–"}</td>
    <td data-name="next run">${next ? html`${until(next)}<span class="why">${timeText(next)}</span>` : isPaused ? "–" : "unknown"}</td>
    ${onOrder && html`<td class="orders">
      <button disabled=${isBusy || isRunning} onClick=${() => onOrder("run", schedule)}>Run now …</button>
      <button disabled=${isBusy} onClick=${() => onOrder(isPaused ? "resume" : "pause", schedule)}>${isPaused ? "Resume" : "Pause"}</button>
    </td>`}
  </tr>`;
}
