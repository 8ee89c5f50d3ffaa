// The hubs panel: the calls, errors and durations of each method in the last minute.
import { html } from "./lib/preact.js";
import { hubMethods, rateText } from "./activityfigures.js";
import { Amount, CallCells, CallHeadings } from "./calls.js";
import { useShortList } from "./shortlist.js";

const maxRows = 8;

export function Hubs({ activity, why }) {
  const methods = hubMethods(activity);
  const [shown, more] = useShortList(methods, maxRows, "methods");
  const messages = activity.hubs.reduce((total, hub) => total + hub.messagesPerSecond, 0);
  return html`<section id="hubs" class="card data hubs ${why ? "stale" : ""}">
    <header><h2>Hubs</h2><span class="quiet">${why ? "This view is stale." : `${rateText(messages)} messages sent per second · last minute`}</span></header>
    ${methods.length === 0 ? html`<p class="quiet empty">No client has called a hub yet.</p>` : html`<table class="fleet calls">
      <thead><tr><th>Method</th><th class="right">Open streams</th><${CallHeadings} hasRefusals/></tr></thead>
      <tbody>${shown.map(({ hub, name, title, streams, calls }) => html`<tr key=${title} class="server">
        <td><span class="quiet">${hub}.</span><strong>${name}</strong></td>
        <${Amount} name="open streams" value=${streams}/>
        <${CallCells} calls=${calls} hasRefusals/>
      </tr>`)}</tbody>
    </table>`}
    ${more}
  </section>`;
}
