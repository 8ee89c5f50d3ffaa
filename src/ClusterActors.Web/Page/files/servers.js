// The totals of the fleet, and its servers with their details and commands.
import { html, useState } from "./lib/preact.js";
import { actionsFor, fleetActions } from "./actions.js";
import { clock } from "./events.js";
import { bytes, count, duration, isLost, isStandalone, Level, number, spareVoters, totals, versions } from "./fleet.js";

const serversTitle = isApplication => isApplication ? "Instances" : "Servers";
export const clientsTitle = isApplication => isApplication ? "Connections" : "Clients";
const codeTitle = isApplication => isApplication ? "app" : "handler";

export function Totals({ fleet, rows, isApplication, isStale }) {
  const { servers, clients, capacity, messages } = totals(rows);
  const voters = spareVoters(fleet);
  const list = found => found.map(([version, amount]) => found.length > 1 ? `${version} (${amount})` : version).join(", ");
  const handlers = versions(rows, "handlerVersion");
  const leader = fleet.authority || fleet.holder || (isStandalone(fleet) ? "none (standalone server)" : "none");
  return html`<dl class="card totals">
    <div><dt>${serversTitle(isApplication)}</dt><dd class="number">${number.format(servers)}</dd></div>
    <div><dt>${clientsTitle(isApplication)}</dt><dd class="number">${number.format(clients)} <small>${capacity != null ? `of ${number.format(capacity)}` : ""}</small></dd></div>
    <div><dt>Messages per second</dt><dd class="number">${messages == null ? "–" : number.format(Math.round(messages))}</dd></div>
    <div><dt>Leader</dt><dd>${isStale ? "unknown" : leader} <small>${isStale ? `was ${leader}` : fleet.since != null ? `for ${duration(fleet.since)}` : ""}</small></dd></div>
    ${voters && html`<div><dt>Voters</dt><dd class="number">${isStale ? "?" : voters.voting} of ${voters.all} <small>${isStale ? "" : voters.spare < 0 ? "no majority" : `${voters.spare || "no"} more may fail`}</small></dd></div>`}
    <div><dt>Version</dt><dd>${list(versions(rows, "release")) || "–"} <small>${handlers.length > 0 ? `${codeTitle(isApplication)} ${list(handlers)}` : ""}</small></dd></div>
  </dl>`;
}

export function Servers({ rows, events, maySteer, isStandalone, isApplication, isStale, onAct }) {
  const [open, setOpen] = useState(new Set());
  const [filter, setFilter] = useState("");
  const toggle = node => setOpen(open => {
    const next = new Set(open);
    if (!next.delete(node)) next.add(node);
    return next;
  });
  const query = filter.trim().toLowerCase();
  const shown = query ? rows.filter(server => `${server.node} ${server.stateText} ${server.ip ?? server.address} ${server.release} ${server.handlerVersion}`.toLowerCase().includes(query)) : rows;
  return html`<section class="card servers">
    <header>
      <h2>${serversTitle(isApplication)}</h2>
      ${(rows.length > 8 || filter) && html`<input type="search" placeholder="Name, state or address" aria-label="Show servers with this name, state or address" value=${filter} onInput=${event => setFilter(event.target.value)}/>`}
      ${maySteer && fleetActions(isStandalone).map(action => html`<button onClick=${() => onAct({ id: action.name, action })}>${action.title} …</button>`)}
    </header>
    <table class="fleet">
      <thead><tr><th>${isApplication ? "Instance" : "Server"}</th><th>State</th><th>Role</th><th>Version</th><th class="right">Uptime</th><th class="right">${clientsTitle(isApplication)}</th><th class="right">Messages/s</th><th class="right">CPU</th><th class="right">Memory</th></tr></thead>
      <tbody>${shown.map(server => html`
        <${Server} key=${server.node} server=${server} isApplication=${isApplication} isStale=${isStale} isOpen=${open.has(server.node)} onToggle=${() => toggle(server.node)}/>
        ${open.has(server.node) && html`<${Details} key=${`${server.node} `} server=${server} events=${events} isStale=${isStale} actions=${maySteer ? actionsFor(server, rows, isStandalone) : []} onAct=${onAct}/>`}`)}
      </tbody>
    </table>
    ${shown.length === 0 && html`<p class="quiet empty">No server matches this name, state or address.</p>`}
  </section>`;
}

/** The state of a server. An old state must not look like a current one. */
export const StateCell = ({ level, sign, text, isStale }) => isStale
  ? html`<td class="state quiet"><span aria-hidden="true">?</span> stale <small>(was ${text})</small></td>`
  : html`<td class="state level-${level}"><span aria-hidden="true">${sign}</span> ${text}</td>`;

function Server({ server, isApplication, isStale, isOpen, onToggle }) {
  const { clientCount: clients, maxClientCount: maxClients } = server;
  const worst = server.troubles.toSorted((one, other) => other.level - one.level)[0];
  return html`<tr class="server">
    <td><button class="plain name" aria-expanded=${isOpen} onClick=${onToggle}>${server.node}</button>${worst && worst.level > Level.fact && html`<span class="why">${worst.text}</span>`}</td>
    <${StateCell} level=${server.level} sign=${server.sign} text=${server.stateText} isStale=${isStale}/>
    <td class="spare">${server.role === 3 ? "both" : roles[server.role] ?? "–"}</td>
    <td data-name="version">${server.release ?? "–"}${server.handlerVersion && html`<span class="why">${codeTitle(isApplication)} ${server.handlerVersion}</span>`}</td>
    <td class="right number" data-name="uptime">${server.uptime == null ? "–" : duration(server.uptime)}</td>
    <td class="right number" data-name="clients">${server.isWorker && !isLost(server) ? html`${number.format(clients)}${maxClients != null ? ` / ${number.format(maxClients)}` : ""}
      ${maxClients > 0 && html`<span class="bar" aria-hidden="true"><i style=${{ width: `${Math.min(100, 100 * clients / maxClients)}%` }}></i></span>`}` : "–"}</td>
    <td class="right number" data-name="messages/s">${server.rate == null ? "–" : number.format(Math.round(server.rate))}</td>
    <td class="right number" data-name="CPU">${server.cpu == null || isLost(server) ? "–" : `${Math.round(server.cpu)} %`}</td>
    <td class="right number spare">${isLost(server) ? "–" : bytes(server.processMemory)}</td>
  </tr>`;
}

const roles = { 1: "worker", 2: "manager", 3: "manager and worker" };

function Details({ server, events, actions, isStale, onAct }) {
  const isCurrent = !isStale && !isLost(server) && server.state !== "late";
  const own = events.filter(event => event.node === server.node).slice(0, 5);
  const machineCpu = server.cpuUsage == null ? "" : `CPU at ${Math.round(server.cpuUsage)} %, `;
  const facts = server.isWorker ? [
    `${roles[server.role] ?? "server"} at ${server.ip}${server.clustersPort ? `:${server.clustersPort}` : ""}`,
    ...(server.isApplication ? [] : [`client ports: ${server.ports?.join(", ") || server.port || "none"}`]),
    ...(server.urls?.length ? [`public URLs: ${server.urls.join(", ")}`] : []),
    `${count(server.workerCount, "worker thread")}, ${count(server.readerWriterCount, "event loop")}`,
    `${count(server.queueLength ?? 0, "message")} waiting for a thread`,
    `machine: ${count(server.coreCount, "core")}${server.cpuUsage == null ? "" : ` at ${Math.round(server.cpuUsage)} %`}, ${bytes(server.memoryUsed)} of ${bytes(server.memoryTotal)} in use`,
    `last report ${duration(server.lastReport)} ago`,
  ] : [
    `${roles[server.role] ?? "server"} at ${server.address ?? "an unknown address"}`,
    ...(server.memoryTotal == null ? [] : [`machine: ${machineCpu}${bytes(server.memoryUsed)} of ${bytes(server.memoryTotal)} in use`]),
  ];
  return html`<tr class="details"><td colspan="9">
    <div class="facts">
      <div><h3>${isCurrent ? "Server" : "Server, as last reported"}</h3><ul>${facts.map(fact => html`<li>${fact}</li>`)}</ul></div>
      ${server.troubles.length > 0 && html`<div><h3>Notices</h3><ul>${server.troubles.map(trouble => html`<li>${trouble.text}</li>`)}</ul></div>`}
      ${server.origins?.length > 0 && html`<div><h3>Stores and replicas</h3><ul>${server.origins.map(origin => html`<li>${describeStore(origin, server.node, isCurrent)}</li>`)}</ul></div>`}
      ${own.length > 0 && html`<div><h3>Recent events</h3><ul>${own.map(event => html`<li>${clock(event.time)} ${event.text}</li>`)}</ul></div>`}
    </div>
    ${actions.length > 0 && html`<div class="actions">${actions.map(action => html`<button onClick=${() => onAct({ id: `${action.name} ${server.node}`, action, node: server.node })}>${action.title} …</button>`)}</div>`}
  </td></tr>`;
}

function describeStore(origin, node, isCurrent) {
  const name = origin.origin === node ? "own store" : `store ${origin.origin}`;
  if (!isCurrent) return `${name}: not reported any more. See Data below.`;
  const replicas = (origin.copies ?? []).map(replica => `${replica.node}${!replica.there ? " (unreachable)" : replica.counts ? "" : ` (${count(replica.behind, "entry", "entries")} behind)`}`);
  return `${name}: ${origin.state}${origin.owner && origin.owner !== node ? ` at ${origin.owner}` : ""}, ${replicas.length ? `replicas on ${replicas.join(", ")}` : "no replicas"}`;
}
