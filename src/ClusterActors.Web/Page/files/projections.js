// The projections panel: the lag of each projection, and for operators its failing rooms and its rebuild.
import { html } from "./lib/preact.js";
import { projectionState } from "./activityfigures.js";
import { post } from "./api.js";
import { Amount } from "./calls.js";
import { useFailure } from "./failure.js";
import { count, duration, signs } from "./fleet.js";
import { since } from "./jobfigures.js";
import { usePoll } from "./poll.js";

// Each worker reads the record of the last rebuild.
const pollMs = 5000;

export function Projections({ activity, why, isOperator, onRoom }) {
  const { projections } = activity;
  const [failure, attempt] = useFailure();
  const details = usePoll(isOperator && projections.length > 0 && "projections", { intervalOf: () => pollMs });
  if (projections.length === 0) return null;
  const rebuild = name => confirm(`Deliver all existing rooms to ${name} again? It may then remove all other rows.`)
    && attempt(post("projections/rebuild", { name })).then(details.reload);
  const problem = failure ?? details.why;
  return html`<section id="projections" class="card data projections ${why ? "stale" : ""}">
    <header><h2>Projections</h2>${!isOperator && html`<span class="quiet">Sign in as an operator to see the failing rooms.</span>`}</header>
    ${problem && html`<p class="notice level-2" role="alert">${problem}</p>`}
    <table class="fleet calls">
      <thead><tr>
        <th>Projection</th><th>State</th><th class="right">Lag</th><th class="right">Waiting rooms</th><th class="right">Failing rooms</th>
        ${isOperator && html`<th aria-label="Commands"></th>`}
      </tr></thead>
      <tbody>${projections.map(projection => html`<${Projection} key=${projection.name} projection=${projection} onRoom=${onRoom}
        details=${details.reply?.projections.find(other => other.name === projection.name)} onRebuild=${isOperator && rebuild}/>`)}</tbody>
    </table>
  </section>`;
}

function Projection({ projection, details = {}, onRebuild, onRoom }) {
  const { name, lagMs, pending, failing } = projection;
  const { problem, rebuild, failingRooms = [] } = details;
  const { level, text } = projectionState({ ...projection, isRebuilding: projection.isRebuilding || rebuild && !rebuild.endedAt });
  const type = name.slice(0, name.indexOf("/"));
  return html`<tr class="server">
      <td><strong>${name}</strong>${rebuild && html`<span class="why">${describeRebuild(rebuild)}</span>`}${problem && html`<span class="why">${problem}</span>`}</td>
      <td class="state level-${level}" data-name="state"><span aria-hidden="true">${signs[level]}</span> ${text}</td>
      <td class="right number ${lagMs ? "" : "quiet"}" data-name="lag">${duration(lagMs)}</td>
      <${Amount} name="waiting" value=${pending}/>
      <${Amount} name="failing" value=${failing}/>
      ${onRebuild && html`<td class="orders"><button onClick=${() => onRebuild(name)}>Rebuild …</button></td>`}
    </tr>
    ${failing > 0 && failingRooms.length > 0 && html`<tr class="details"><td colspan="6"><ul class="held" aria-label="Failing rooms of ${name}">
      ${failingRooms.map(room => html`<li key=${room.id}>
        <span><button class="plain link" onClick=${() => onRoom({ type, id: room.id })}>${room.id}</button></span>
        <span class="quiet">waits for ${duration(room.lagMs)}</span>
        <span>${room.problem}</span>
      </li>`)}
    </ul></td></tr>`}`;
}

const removalNotes = { waiting: ". The removal of missing rooms waits", "empty-store": ". No row was removed" };
const rollbackNote = ". After a rollback, rebuild it to remove the rows of deleted rooms";

const describeRebuild = ({ endedAt, delivered, removal, needsRebuild }) => endedAt
  ? `Rebuilt ${since(endedAt)} ago with ${count(delivered, "room")}${needsRebuild ? rollbackNote : removalNotes[removal] ?? ""}`
  : `Rebuilding, ${count(delivered, "room")} delivered`;
