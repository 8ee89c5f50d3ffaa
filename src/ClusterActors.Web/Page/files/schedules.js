// The schedules of the fleet, with their last and next runs.
import { html } from "./lib/preact.js";
import { dueText } from "./room.js";

export const Schedules = ({ schedules = [] }) => schedules.length > 0 && html`<table class="fleet">
  <thead><tr><th>Schedule</th><th>Times</th><th>Last run</th><th>Next run</th></tr></thead>
  <tbody>${schedules.map(({ name, cron, zone, isRunning, hasFailed, last, next }) => html`<tr key=${name} class="server">
    <td class="name">${name}</td>
    <td><code>${cron}</code> <span class="quiet">${zone}</span></td>
    <td data-name="last run" class=${hasFailed && !isRunning ? "level-2" : ""}>
      ${last ? `${new Date(last).toLocaleString()}${isRunning ? " (running)" : hasFailed ? " (failed)" : ""}` : "–"}
    </td>
    <td data-name="next run">${next ? dueText(next) : "unknown"}</td>
  </tr>`)}</tbody>
</table>`;
