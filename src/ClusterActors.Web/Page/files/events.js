// The recent events of the fleet.
import { html } from "./lib/preact.js";

export const clock = time => new Date(time).toLocaleTimeString([], { timeStyle: "medium" });

export function Events({ events, isHidden }) {
  return html`<section id="events" class="card events">
    <header><h2>Recent events</h2></header>
    ${events.length === 0 ? html`<p class="quiet empty">${isHidden ? "Events are shown only with the fleet's secret." : "No events yet."}</p>`
      : html`<ol>${events.slice(0, 100).map(event => html`<li key=${`${event.time} ${event.node} ${event.text}`}><time datetime=${new Date(event.time).toISOString()}>${clock(event.time)}</time><span>${describeEvent(event)}</span></li>`)}</ol>`}
  </section>`;
}

const describeEvent = event => `${event.node && !event.text.includes(event.node) ? `${event.node}: ` : ""}${event.text}${event.by && !event.text.includes(event.by) ? `, requested by ${event.by}` : ""}`;
