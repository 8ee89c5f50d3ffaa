// The dashboard: a status summary, the servers, the last hour, their data and their events.
import { html, render, useEffect, useRef, useState } from "./lib/preact.js";
import { get, remove, watch } from "./api.js";
import { ActionDialog, actionsFor, fleetActions } from "./actions.js";
import { Data, useData } from "./data.js";
import { bytes, count, duration, isStandalone, isLost, Level, number, rates, sentence, servers, signs, spareVoters, totals, troubles, versions } from "./fleet.js";
import { Moves } from "./moves.js";
import { History, ranges } from "./history.js";
import { jobTroubles } from "./jobfigures.js";
import { Jobs } from "./jobs.js";
import { MarkKeys, Plot } from "./plots.js";
import { roomTroubles } from "./roomfigures.js";
import { Rooms, useRooms } from "./rooms.js";
import { SignIn } from "./signin.js";
import { dataTroubles } from "./stores.js";

const headings = ["All is well", "Warning", "Error"];
const maxNotices = 4;
const clientsTitle = isApplication => isApplication ? "Connections" : "Clients";

// Commands and leader changes are marked in the plots, because they explain changes in load.
const marked = ["command", "authority", "no-authority"];

function Page() {
  const [session, setSession] = useState();
  const [fleet, setFleet] = useState();
  const [link, setLink] = useState({ state: "open" });
  const [action, setAction] = useState();
  const [range, setRange] = useState(ranges.at(-1)[0]);
  const isDark = useIsDark();
  const stored = useData(session?.maySee);
  const rooms = useRooms(session?.maySee);
  const known = useRef({ rates: new Map(), history: new History() });

  const loadSession = async () => {
    try {
      setSession(await get("session"));
    } catch (error) {
      setLink({ state: "lost", why: error.message });
      setTimeout(loadSession, 3000);
    }
  };
  useEffect(() => void loadSession(), []);
  useEffect(() => {
    if (!session?.maySee) return;
    const loadHistory = () => get("history").then(history => (known.current.history = new History(history)), () => {});
    const onView = view => {
      const { at, view: before, rates: earlier, history } = known.current;
      const now = performance.now() / 1000;
      known.current.rates = rates(before, view, before ? now - at : 0, earlier);
      Object.assign(known.current, { at: now, view });
      history.add(Date.now() / 1000, servers(view, known.current.rates));
      setFleet(view);
    };
    loadHistory();
    return watch(onView, (state, why) => setLink(link => link.state === state && link.why === why ? link : { state, why }));
  }, [session]);

  if (session && !session.maySee) return html`<${SignIn} onDone=${loadSession}/>`;
  if (!fleet) return html`<p class="quiet" role="status">${link.why ?? (link.state === "lost" ? "The dashboard server is not responding." : "Loading …")}</p>`;
  const rows = servers(fleet, known.current.rates);
  const events = [...(fleet.events ?? [])].sort((one, other) => other.time - one.time);
  const plot = { history: known.current.history, range, events: events.filter(event => marked.includes(event.kind)), isDark };
  const maySteer = session.maySteer && !isStandalone(fleet);
  const panels = {
    servers: html`<${Servers} rows=${rows} events=${events} maySteer=${maySteer} onAct=${setAction}/>`,
    plots: html`<${Plots} plot=${plot} onRange=${setRange} isApplication=${session.application}/>`,
    data: html`<${Data} ...${stored} isStandalone=${isStandalone(fleet)}/>`,
    rooms: html`<${Rooms} ...${rooms} isOperator=${session.maySteer}/>`,
    jobs: html`<${Jobs} rooms=${rooms} isOperator=${session.maySteer}/>`,
  };
  const order = session.application ? ["rooms", "jobs", "plots", "servers", "data"] : ["servers", "plots", "data", "rooms", "jobs"];
  return html`
    <${Top} session=${session} fleet=${fleet} onSession=${loadSession}/>
    <${Summary} fleet=${fleet} rows=${rows} link=${link} stored=${stored} rooms=${rooms}/>
    <${Totals} fleet=${fleet} rows=${rows} isApplication=${session.application}/>
    <${Moves} rows=${rows} maySteer=${maySteer}/>
    ${order.map(name => panels[name])}
    <${Events} events=${events} isHidden=${fleet.eventsHidden}/>
    ${action && html`<${ActionDialog} key=${action.id} ...${action} rows=${rows} onEnd=${() => setAction()}/>`}`;
}

// The hubs of a web application do not run as a handler.
const Plots = ({ plot, onRange, isApplication }) => html`
  <div class="plots-head">
    <${MarkKeys}/>
    <div class="ranges" role="group" aria-label="Longest time that the plots show">
      ${ranges.map(([seconds, title]) => html`<button aria-pressed=${seconds === plot.range} onClick=${() => onRange(seconds)}>${title}</button>`)}
    </div>
  </div>
  <div class="plots">
    <${Plot} title=${clientsTitle(isApplication)} what="clients" ...${plot}/>
    <${Plot} title="Messages per second" what="messages" unit="/s" ...${plot}/>
    <${Plot} title="CPU of the process" what="cpu" unit="%" ...${plot}/>
    ${!isApplication && html`
      <${Plot} title="Handler time (mean)" what="handlerMs" unit="ms" ...${plot}/>
      <${Plot} title="Handler errors per second" what="errors" unit="/s" ...${plot}/>`}
  </div>`;

function useIsDark() {
  const query = matchMedia("(prefers-color-scheme: dark)");
  const [isDark, setIsDark] = useState(query.matches);
  useEffect(() => {
    const change = event => setIsDark(event.matches);
    query.addEventListener("change", change);
    return () => query.removeEventListener("change", change);
  }, []);
  return isDark;
}

function Top({ session, fleet, onSession }) {
  const [isSigningIn, setIsSigningIn] = useState(false);
  const signOut = () => remove("session").then(onSession, onSession);
  return html`<header class="top">
    <h1>ClusterActors</h1>
    <span class="quiet">as seen by ${fleet.manager}</span>
    ${session.signedIn && html`<button onClick=${signOut}>Sign out</button>`}
    ${!session.maySteer && html`<button onClick=${() => setIsSigningIn(true)}>Sign in to send commands</button>`}
    ${isSigningIn && html`<${SignIn} isDialog onDone=${() => (setIsSigningIn(false), onSession())} onEnd=${() => setIsSigningIn(false)}/>`}
  </header>`;
}

function Summary({ fleet, rows, link, stored, rooms }) {
  const found = link.state === "lost" ? [{ level: Level.trouble, text: "The dashboard server is not responding. The data shown is stale" }]
    : link.state === "unknown" ? [{ level: Level.trouble, text: `No manager is responding. The data shown is stale. ${link.why.replace(/\.$/, "")}` }]
    : troubles(fleet, rows, [...dataTroubles(stored, rows.flatMap(server => server.troubles)), ...roomTroubles(rooms.view), ...jobTroubles(rooms.view)]);
  const level = found[0]?.level ?? Level.fact;
  const worst = level > Level.fact ? sentence(found[0]) : stored.data ? headings[Level.fact] : "Checking the data …";
  const others = level > Level.fact ? found.slice(1) : found;
  useEffect(() => {
    document.title = `${signs[level]} ${level > Level.fact ? worst : "ClusterActors"}`;
  }, [level, worst]);
  return html`<section class="card summary level-${level}" role="status">
    <span class="sign" aria-hidden="true">${signs[level]}</span>
    <div class="words">
      <span>${level > Level.fact ? headings[level] : ""}</span>
      <strong>${worst}</strong>
      ${others.length > 0 && html`<ul>
        ${others.slice(0, maxNotices).map(other => html`<li>${sentence(other)}</li>`)}
        ${others.length > maxNotices && html`<li>and ${number.format(others.length - maxNotices)} more (see below)</li>`}
      </ul>`}
    </div>
  </section>`;
}

function Totals({ fleet, rows, isApplication }) {
  const { servers, clients, capacity, messages } = totals(rows);
  const voters = spareVoters(fleet);
  const list = found => found.map(([version, amount]) => found.length > 1 ? `${version} (${amount})` : version).join(", ");
  const handlers = versions(rows, "handlerVersion");
  return html`<dl class="card totals">
    <div><dt>Servers</dt><dd class="number">${number.format(servers)}</dd></div>
    <div><dt>${clientsTitle(isApplication)}</dt><dd class="number">${number.format(clients)} <small>${capacity ? `of ${number.format(capacity)}` : ""}</small></dd></div>
    <div><dt>Messages per second</dt><dd class="number">${messages == null ? "–" : number.format(Math.round(messages))}</dd></div>
    <div><dt>Leader</dt><dd>${fleet.authority || fleet.holder || (isStandalone(fleet) ? "none (standalone server)" : "none")} <small>${fleet.since != null ? `for ${duration(fleet.since)}` : ""}</small></dd></div>
    ${voters && html`<div><dt>Voters</dt><dd class="number">${voters.voting} of ${voters.all} <small>${voters.spare < 0 ? "no majority" : `${voters.spare || "no"} more may fail`}</small></dd></div>`}
    <div><dt>Version</dt><dd>${list(versions(rows, "release")) || "–"} <small>${handlers.length > 0 ? `handler ${list(handlers)}` : ""}</small></dd></div>
  </dl>`;
}

function Servers({ rows, events, maySteer, onAct }) {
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
      <h2>Servers</h2>
      ${rows.length > 8 && html`<input type="search" placeholder="Name, state or address" aria-label="Show servers with this name, state or address" value=${filter} onInput=${event => setFilter(event.target.value)}/>`}
      ${maySteer && fleetActions.map(action => html`<button onClick=${() => onAct({ id: action.name, action })}>${action.title} …</button>`)}
    </header>
    <table class="fleet">
      <thead><tr><th>Server</th><th>State</th><th>Role</th><th>Version</th><th class="right">Uptime</th><th class="right">Clients</th><th class="right">Messages/s</th><th class="right">CPU</th><th class="right">Memory</th></tr></thead>
      <tbody>${shown.map(server => html`
        <${Server} key=${server.node} server=${server} isOpen=${open.has(server.node)} onToggle=${() => toggle(server.node)}/>
        ${open.has(server.node) && html`<${Details} key=${`${server.node} `} server=${server} events=${events} maySteer=${maySteer} onAct=${onAct}/>`}`)}
      </tbody>
    </table>
    ${shown.length === 0 && html`<p class="quiet" style="padding: .5rem 1rem 1rem">No server matches this name, state or address.</p>`}
  </section>`;
}

function Server({ server, isOpen, onToggle }) {
  const { clientCount: clients, maxClientCount: maxClients } = server;
  const worst = server.troubles.toSorted((one, other) => other.level - one.level)[0];
  return html`<tr class="server">
    <td><button class="plain name" aria-expanded=${isOpen} onClick=${onToggle}>${server.node}</button>${worst && worst.level > Level.fact && html`<span class="why">${worst.text}</span>`}</td>
    <td class="state level-${server.level}"><span aria-hidden="true">${server.sign}</span> ${server.stateText}</td>
    <td class="spare">${server.role === 3 ? "both" : roles[server.role] ?? "–"}</td>
    <td data-name="version">${server.release ?? "–"}${server.handlerVersion && html`<span class="why">handler ${server.handlerVersion}</span>`}</td>
    <td class="right number" data-name="uptime">${server.uptime == null ? "–" : duration(server.uptime)}</td>
    <td class="right number" data-name="clients">${server.isWorker && !isLost(server) ? html`${number.format(clients)}${maxClients ? ` / ${number.format(maxClients)}` : ""}
      ${maxClients && html`<span class="bar" aria-hidden="true"><i style=${{ width: `${Math.min(100, 100 * clients / maxClients)}%` }}></i></span>`}` : "–"}</td>
    <td class="right number" data-name="messages/s">${server.rate == null ? "–" : number.format(Math.round(server.rate))}</td>
    <td class="right number" data-name="CPU">${server.cpu == null || isLost(server) ? "–" : `${Math.round(server.cpu)} %`}</td>
    <td class="right number spare">${isLost(server) ? "–" : bytes(server.processMemory)}</td>
  </tr>`;
}

const roles = { 1: "worker", 2: "manager", 3: "manager and worker" };

function Details({ server, events, maySteer, onAct }) {
  const own = events.filter(event => event.node === server.node).slice(0, 5);
  const facts = server.isWorker ? [
    `${roles[server.role] ?? "server"} at ${server.ip}${server.clustersPort ? `:${server.clustersPort}` : ""}`,
    `client ports: ${server.ports?.join(", ") || server.port || "none"}`,
    ...(server.urls?.length ? [`public URLs: ${server.urls.join(", ")}`] : []),
    `${count(server.workerCount, "worker thread")}, ${count(server.readerWriterCount, "event loop")}`,
    `${count(server.queueLength ?? 0, "message")} waiting for a thread`,
    `machine: ${count(server.coreCount, "core")}${server.cpuUsage == null ? "" : ` at ${Math.round(server.cpuUsage)} %`}, ${bytes(server.memoryUsed)} of ${bytes(server.memoryTotal)} in use`,
    `last report ${duration(server.lastReport)} ago`,
  ] : [`${roles[server.role] ?? "voter"} at ${server.address}`];
  return html`<tr class="details"><td colspan="9">
    <div class="facts">
      <div><h3>Server</h3><ul>${facts.map(fact => html`<li>${fact}</li>`)}</ul></div>
      ${server.troubles.length > 0 && html`<div><h3>Notices</h3><ul>${server.troubles.map(trouble => html`<li>${trouble.text}</li>`)}</ul></div>`}
      ${server.origins?.length > 0 && html`<div><h3>Stores and replicas</h3><ul>${server.origins.map(origin => html`<li>${describeStore(origin, server.node)}</li>`)}</ul></div>`}
      ${own.length > 0 && html`<div><h3>Recent events</h3><ul>${own.map(event => html`<li>${clock(event.time)} ${event.text}</li>`)}</ul></div>`}
    </div>
    ${maySteer && html`<div class="actions">${actionsFor(server).map(action => html`<button onClick=${() => onAct({ id: `${action.name} ${server.node}`, action, node: server.node })}>${action.title} …</button>`)}</div>`}
  </td></tr>`;
}

function describeStore(origin, node) {
  const replicas = (origin.copies ?? []).map(replica => `${replica.node}${!replica.there ? " (unreachable)" : replica.counts ? "" : ` (${count(replica.behind, "entry", "entries")} behind)`}`);
  return `${origin.origin === node ? "own store" : `store ${origin.origin}`}: ${origin.state}${origin.owner && origin.owner !== node ? ` at ${origin.owner}` : ""}, ${replicas.length ? `replicas on ${replicas.join(", ")}` : "no replicas"}`;
}

const clock = time => new Date(time).toLocaleTimeString([], { timeStyle: "medium" });

function Events({ events, isHidden }) {
  return html`<section class="card events">
    <header><h2>Recent events</h2></header>
    ${events.length === 0 ? html`<p class="quiet" style="padding: 0 1rem 1rem">${isHidden ? "Events are shown only with the fleet's secret." : "No events yet."}</p>`
      : html`<ol>${events.slice(0, 100).map(event => html`<li key=${`${event.time} ${event.node} ${event.text}`}><time datetime=${new Date(event.time).toISOString()}>${clock(event.time)}</time><span>${describeEvent(event)}</span></li>`)}</ol>`}
  </section>`;
}

const describeEvent = event => `${event.node && !event.text.includes(event.node) ? `${event.node}: ` : ""}${event.text}${event.by && !event.text.includes(event.by) ? `, requested by ${event.by}` : ""}`;

render(html`<${Page}/>`, document.querySelector("#page"));
