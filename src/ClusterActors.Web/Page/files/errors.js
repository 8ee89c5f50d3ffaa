// The latest errors of hubs and rooms, with one row for each kind. Operators also get the text, the room and the stack trace.
import { html, useState } from "./lib/preact.js";
import { agoText, isCurrent, placeOf } from "./activityfigures.js";
import { compareNames, count, Level, number, signs } from "./fleet.js";
import { useShortList } from "./shortlist.js";

const maxRows = 4;

const keyOf = ({ source, name, operation, type }) => [source, name, operation, type].join(" ");

export function Errors({ activity, why, onRoom }) {
  // The current errors are ordered by their count. By their last time, they would swap places with each reply.
  const errors = activity.errors.toSorted((one, other) => isCurrent(other) - isCurrent(one) || (isCurrent(one) ? other.count - one.count || compareNames(keyOf(one), keyOf(other)) : 0));
  const [shown, more] = useShortList(errors, maxRows, "kinds of errors");
  if (errors.length === 0) return null;
  const hasDetails = errors.some(error => error.message != null);
  return html`<section id="errors" class="card data errors ${why ? "stale" : ""}">
    <header><h2>Latest errors</h2><span class="quiet">${hasDetails ? "last hour" : "Sign in as an operator to see their texts and rooms."}</span></header>
    <ul>${shown.map(error => html`<${Entry} key=${keyOf(error)} error=${error} onRoom=${onRoom}/>`)}</ul>
    ${more}
  </section>`;
}

function Entry({ error, onRoom }) {
  const [isOpen, setIsOpen] = useState(false);
  const { name, type, message, trace, roomId, nodes, firstAgoMs, lastAgoMs } = error;
  const place = placeOf(error);
  return html`<li class=${isCurrent(error) ? "current" : ""}>
    <span class="sign" aria-hidden="true">${isCurrent(error) ? signs[Level.trouble] : "○"}</span>
    <div class="where">
      <strong>${place.name}</strong>${roomId && html`<span class="quiet">/</span><button class="plain link clipped" title=${roomId} onClick=${() => onRoom({ type: name, id: roomId })}>${roomId}</button>`}
      <span class="why">${place.remark}, on ${nodes.length > 2 ? `${nodes[0]} and ${count(nodes.length - 1, "other")}` : nodes.join(" and ")}</span>
    </div>
    <div class="what">
      ${trace ? html`<button class="plain name" aria-expanded=${isOpen} title="Show the stack trace" onClick=${() => setIsOpen(!isOpen)}>${type}</button>` : type && html`<b>${type}</b>`}
      <p class=${isOpen || !trace ? "" : "clipped"}>${message}</p>
    </div>
    <div class="when number">
      <time title=${new Date(Date.now() - lastAgoMs).toLocaleString()}>${agoText(lastAgoMs)}</time>
      <span class="why">${error.count === 1 ? "once" : `${number.format(error.count)} times, first ${agoText(firstAgoMs)}`}</span>
    </div>
    ${isOpen && html`<pre tabindex="0" aria-label="Stack trace">${trace}</pre>`}
  </li>`;
}
