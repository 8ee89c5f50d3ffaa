// The data view: problems and their actions, moves, and the partitions and local stores of each worker.
import { html, useState } from "./lib/preact.js";
import { bytes, count, Level, number, signs } from "./fleet.js";
import { usePoll } from "./poll.js";
import { StateCell } from "./servers.js";
import { allStores, backupAge, describeLag, describeReplica, holders, levelOf, levelOfHeld, moves, partitionOf, problems } from "./stores.js";

const maxLines = 5;

// With more partitions, their marks are too small for a number.
const maxNumbered = 32;

/** Polls the data view. Returns the last one as "data", and "why" while it is stale. Both are undefined at first. */
export function useData() {
  // Without a leader, the request waits for an election.
  const { reply: data, why } = usePoll("data", { silence: "The leader is not responding." });
  return { data, why };
}

export function Data({ data, why: ownWhy, isStale }) {
  const why = ownWhy || isStale;
  const [open, setOpen] = useState();
  if (data?.schema) return html`<${Database} data=${data} why=${why}/>`;
  if (!data || allStores(data).length === 0) return null;
  const served = stores => html`${number.format(stores.filter(store => store.served).length)} <small>of ${number.format(stores.length)} served</small>`;
  return html`<section class="card data ${why ? "stale" : ""}">
    <header>
      <h2>Data</h2>
      <span class="quiet">${why ? "This view is stale." : ""}</span>
    </header>
    <dl class="totals">
      ${data.partitions.length > 0 && html`<div><dt>Partitions</dt><dd class="number">${served(data.partitions)}</dd></div>`}
      ${data.localStores.length > 0 && html`<div><dt>Local stores</dt><dd class="number">${served(data.localStores)}</dd></div>`}
      <div><dt>Moves in progress</dt><dd class="number">${number.format(allStores(data).filter(store => store.move).length)}</dd></div>
      <div><dt>Last backup</dt><dd>${backupAge(data, Date.now())}</dd></div>
    </dl>
    <${Lines} kind="problems" lines=${problems(data).map(problem => html`<${Problem} ...${problem}/>`)}/>
    <${Lines} kind="moves" lines=${moves(data).map(move => html`<li><span aria-hidden="true">→ </span>${move}</li>`)}/>
    <table class="fleet">
      <thead><tr><th>Worker</th><th>State</th><th>Holds</th><th class="right">Replica lag</th><th class="right">Free disk</th></tr></thead>
      <tbody>${holders(data).map(row => html`
        <${Holder} key=${row.node} row=${row} data=${data} isStale=${why} isOpen=${open === row.node} onToggle=${() => setOpen(open === row.node ? undefined : row.node)}/>
        ${open === row.node && html`<${Held} key=${`${row.node} `} row=${row} data=${data}/>`}`)}
      </tbody>
    </table>
    ${data.partitions.length > 0 && html`<p class="marks legend" aria-hidden="true"><i class="primary"></i>primary<i></i>replica<i class="primary moving"></i>moving</p>`}
  </section>`;
}

const Database = ({ data, why }) => html`<section class="card data ${why ? "stale" : ""}">
  <header><h2>Data</h2><span class="quiet">${why ? "This view is stale." : "The fleet store and the rooms are in PostgreSQL."}</span></header>
  <dl class="totals">
    <div><dt>PostgreSQL</dt><dd>${why ? "unknown" : data.databaseProblem ? "unavailable" : "available"}</dd></div>
    <div><dt>Schema</dt><dd>${data.schema}</dd></div>
    <div><dt>Last backup</dt><dd>${backupAge(data, Date.now())}</dd></div>
  </dl>
  <${Lines} kind="problems" lines=${data.databaseProblem ? [html`<${Problem} level=${Level.trouble} text="PostgreSQL is unavailable" why=${data.databaseProblem}/>`] : []}/>
</section>`;

function Lines({ kind, lines }) {
  const [showsAll, setShowsAll] = useState(false);
  return lines.length > 0 && html`<ul class="lines ${kind}">
    ${showsAll ? lines : lines.slice(0, maxLines)}
    ${lines.length > maxLines && html`<li><button onClick=${() => setShowsAll(!showsAll)}>${showsAll ? "Show fewer" : `Show all ${number.format(lines.length)} ${kind}`}</button></li>`}
  </ul>`;
}

/** Shows the commands that the leader quotes as code. */
const withCode = text => text.split(/(?<=^|\s)'([^']+)'(?=$|[\s.,;])/).map((part, index) => index % 2 ? html`<code>${part}</code>` : part);

const Problem = ({ level, text, why, action }) => html`<li class="notice ${level > Level.fact ? `level-${level}` : "fact"}">
  <strong>${level > Level.fact && html`<span aria-hidden="true">${signs[level]} </span>`}${text}</strong>
  ${why && html`<span>: ${withCode(why)}</span>`}
  ${action && html`<p><b>Action: </b>${withCode(action)}</p>`}
</li>`;

function Holder({ row, data, isStale, isOpen, onToggle }) {
  const primaries = row.partitions.filter(held => !held.replica).length;
  const local = row.localStores.filter(held => !held.replica).length;
  const words = [
    data.partitions.length > 0 && `${count(primaries, "primary", "primaries")}, ${count(row.partitions.length - primaries, "replica")}`,
    local > 0 && count(local, "local store"),
    row.localStores.length > local && count(row.localStores.length - local, "replica of a local store", "replicas of local stores"),
  ].filter(Boolean);
  const isNumbered = data.partitions.length <= maxNumbered;
  return html`<tr class="server">
    <td><button class="plain name" aria-expanded=${isOpen} onClick=${onToggle}>${row.node}</button></td>
    <${StateCell} level=${row.level} sign=${signs[row.level]} text=${row.state} isStale=${isStale}/>
    <td class="holds number">${words.join(" · ") || "nothing"}
      <div class="marks ${isNumbered ? "numbered" : ""}" aria-hidden="true">${row.partitions.map(held => html`
        <i class="${held.replica ? "replica" : "primary"} mark-${levelOfHeld(held, data)} ${held.store.move ? "moving" : ""}"
          title="${held.store.name}: ${held.replica ? `replica on ${describeReplica(held.replica)}` : `primary, ${held.store.state}`}">${isNumbered ? partitionOf(held.store) : ""}</i>`)}
      </div>
    </td>
    <td class="right number" data-name="replica lag">${row.lag ? describeLag(row.lag) : "–"}</td>
    <td class="right number ${row.isDiskLow ? "level-1" : ""}" data-name="free disk">${row.live ? bytes(row.freeBytes) : "–"}</td>
  </tr>`;
}

const Held = ({ row, data }) => html`<tr class="details"><td colspan="5">
  ${row.held.length === 0 ? html`<p class="quiet">This worker holds no data.</p>` : html`<ul class="held" tabindex="0" aria-label="Stores on ${row.node}">
    ${row.held.map(({ store, replica }) => html`<li>
      <b>${store.name}</b>
      <span class="level-${levelOf(store, data)}">${store.state}${store.acks ? `, acks ${store.acks}` : ""}</span>
      <span>${store.custody ? "custodian" : "primary"} ${replica ? store.primary ?? "none" : "here"}; ${store.replicas.length > 0 ? `replicas on ${store.replicas.map(describeReplica).join(", ")}` : "no replicas"}${store.move ? `; ${store.move}` : ""}</span>
    </li>`)}
  </ul>`}
</td></tr>`;
