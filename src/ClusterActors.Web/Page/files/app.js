// The page: one look at the fleet, the last hour, its servers and what happened to them.
import { html, render, useEffect, useRef, useState } from "./lib/preact.js";
import { get, remove, watch } from "./api.js";
import { Act, actionsFor } from "./actions.js";
import { bytes, count, duration, isAlone, isLost, Level, number, rates, sentence, servers, totals, troubles } from "./fleet.js";
import { History, Plot } from "./plots.js";
import { SignIn } from "./signin.js";

const signs = ["●", "▲", "✕"];
const words = ["All is well", "Look at this", "Something is wrong"];
const shownTroubles = 4;

// What people and managers decided: it explains what the plots show.
const marked = ["command", "authority", "no-authority"];

function Page() {
  const [session, setSession] = useState();
  const [fleet, setFleet] = useState();
  const [link, setLink] = useState({ state: "open" });
  const [action, setAction] = useState();
  const isDark = useIsDark();
  const known = useRef({ rates: new Map(), history: new History() });

  const enter = async () => {
    try {
      setSession(await get("session"));
    } catch (refusal) {
      setLink({ state: "lost", why: refusal.message });
      setTimeout(enter, 3000);
    }
  };
  useEffect(() => void enter(), []);
  useEffect(() => {
    if (!session?.maySee) return;
    const remember = () => get("history").then(history => (known.current.history = new History(history)), () => {});
    const take = view => {
      const { at, view: before, rates: earlier, history } = known.current;
      const now = performance.now() / 1000;
      known.current.rates = rates(before, view, before ? now - at : 0, earlier);
      Object.assign(known.current, { at: now, view });
      history.add(Date.now() / 1000, servers(view, known.current.rates));
      setFleet(view);
    };
    remember();
    return watch(take, (state, why) => setLink(link => link.state === state && link.why === why ? link : { state, why }));
  }, [session]);

  if (session && !session.maySee) return html`<${SignIn} onDone=${enter}/>`;
  if (!fleet) return html`<p class="quiet" role="status">${link.why ?? (link.state === "lost" ? "The server of this page does not answer." : "Asking for the fleet …")}</p>`;
  const rows = servers(fleet, known.current.rates);
  const events = [...(fleet.events ?? [])].sort((one, other) => other.time - one.time);
  const plot = { history: known.current.history, events: events.filter(event => marked.includes(event.kind)), isDark };
  return html`
    <${Top} session=${session} fleet=${fleet} onSession=${enter}/>
    <${Judgement} fleet=${fleet} rows=${rows} link=${link}/>
    <${Totals} fleet=${fleet} rows=${rows}/>
    <div class="plots">
      <${Plot} title="Clients" what="clients" ...${plot}/>
      <${Plot} title="Messages a second" what="messages" ...${plot}/>
      <${Plot} title="CPU" what="cpu" unit="%" ...${plot}/>
    </div>
    <${Servers} rows=${rows} events=${events} maySteer=${session.maySteer && !isAlone(fleet)} onAct=${setAction}/>
    <${Events} events=${events} isHidden=${fleet.eventsHidden}/>
    ${action && html`<${Act} key=${action.id} ...${action} rows=${rows} onEnd=${() => setAction()}/>`}`;
}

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
  const [isAsked, setIsAsked] = useState(false);
  const leave = () => remove("session").then(onSession, onSession);
  return html`<header class="top">
    <h1>ClusterActors</h1>
    <span class="quiet">as ${fleet.manager} sees it</span>
    ${session.signedIn && html`<button onClick=${leave}>Sign out</button>`}
    ${!session.maySteer && html`<button onClick=${() => setIsAsked(true)}>Sign in to steer</button>`}
    ${isAsked && html`<${SignIn} isDialog onDone=${() => (setIsAsked(false), onSession())} onEnd=${() => setIsAsked(false)}/>`}
  </header>`;
}

function Judgement({ fleet, rows, link }) {
  const found = link.state === "lost" ? [{ level: Level.trouble, text: "The server of this page does not answer; what you see is old" }]
    : link.state === "unknown" ? [{ level: Level.trouble, text: `No manager answers; what you see is old: ${link.why.replace(/\.$/, "")}` }]
    : troubles(fleet, rows);
  const level = found[0]?.level ?? Level.fact;
  const worst = level > Level.fact ? sentence(found[0]) : words[Level.fact];
  const others = level > Level.fact ? found.slice(1) : found;
  useEffect(() => {
    document.title = `${signs[level]} ${level > Level.fact ? worst : "ClusterActors"}`;
  }, [level, worst]);
  return html`<section class="card judgement level-${level}" role="status">
    <span class="sign" aria-hidden="true">${signs[level]}</span>
    <div class="words">
      <span>${level > Level.fact ? words[level] : ""}</span>
      <strong>${worst}</strong>
      ${others.length > 0 && html`<ul>
        ${others.slice(0, shownTroubles).map(other => html`<li>${sentence(other)}</li>`)}
        ${others.length > shownTroubles && html`<li>and ${number.format(others.length - shownTroubles)} more, see the servers</li>`}
      </ul>`}
    </div>
  </section>`;
}

function Totals({ fleet, rows }) {
  const { servers, clients, room, messages } = totals(rows);
  return html`<dl class="card totals">
    <div><dt>Servers</dt><dd class="number">${number.format(servers)}</dd></div>
    <div><dt>Clients</dt><dd class="number">${number.format(clients)} <small>${room ? `of ${number.format(room)}` : ""}</small></dd></div>
    <div><dt>Messages a second</dt><dd class="number">${messages == null ? "–" : number.format(Math.round(messages))}</dd></div>
    <div><dt>Management authority</dt><dd>${fleet.authority || fleet.holder || (isAlone(fleet) ? "none: this server is alone" : "nobody")} <small>${fleet.since != null ? `for ${duration(fleet.since)}` : ""}</small></dd></div>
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
  const asked = filter.trim().toLowerCase();
  const shown = asked ? rows.filter(server => `${server.node} ${server.state} ${server.ip ?? server.address}`.toLowerCase().includes(asked)) : rows;
  return html`<section class="card servers">
    <header>
      <h2>Servers</h2>
      ${rows.length > 8 && html`<input type="search" placeholder="Name, state or address" aria-label="Show servers with this name, state or address" value=${filter} onInput=${event => setFilter(event.target.value)}/>`}
    </header>
    <table class="fleet">
      <thead><tr><th>Server</th><th>State</th><th class="right">Clients</th><th class="right">Messages/s</th><th class="right">CPU</th><th class="right">Memory</th></tr></thead>
      <tbody>${shown.map(server => html`
        <${Server} key=${server.node} server=${server} isOpen=${open.has(server.node)} onToggle=${() => toggle(server.node)}/>
        ${open.has(server.node) && html`<${Details} key=${`${server.node} `} server=${server} events=${events} maySteer=${maySteer} onAct=${onAct}/>`}`)}
      </tbody>
    </table>
    ${shown.length === 0 && html`<p class="quiet" style="padding: .5rem 1rem 1rem">No server has that in its name, state or address.</p>`}
  </section>`;
}

function Server({ server, isOpen, onToggle }) {
  const { clientCount: clients, maxClientCount: most } = server;
  const worst = server.troubles.toSorted((one, other) => other.level - one.level)[0];
  return html`<tr class="server">
    <td><button class="plain name" aria-expanded=${isOpen} onClick=${onToggle}>${server.node}</button>${worst && worst.level > Level.fact && html`<span class="why">${worst.text}</span>`}</td>
    <td class="state level-${server.level}"><span aria-hidden="true">${server.sign}</span> ${server.state}</td>
    <td class="right number" data-name="clients">${server.works && !isLost(server) ? html`${number.format(clients)}${most ? ` / ${number.format(most)}` : ""}
      ${most && html`<span class="bar" aria-hidden="true"><i style=${{ width: `${Math.min(100, 100 * clients / most)}%` }}></i></span>`}` : "–"}</td>
    <td class="right number" data-name="messages/s">${server.rate == null ? "–" : number.format(Math.round(server.rate))}</td>
    <td class="right number" data-name="CPU">${server.cpu == null || isLost(server) ? "–" : `${Math.round(server.cpu)} %`}</td>
    <td class="right number spare">${isLost(server) ? "–" : bytes(server.processMemory)}</td>
  </tr>`;
}

const roles = { 1: "worker", 2: "manager", 3: "manager and worker" };

function Details({ server, events, maySteer, onAct }) {
  const own = events.filter(event => event.node === server.node).slice(0, 5);
  const facts = server.works ? [
    `${roles[server.role] ?? "server"} at ${server.ip}${server.clustersPort ? `:${server.clustersPort}` : ""}`,
    `ports for clients: ${server.ports?.join(", ") || server.port || "none"}`,
    ...(server.urls?.length ? [`from outside: ${server.urls.join(", ")}`] : []),
    `${count(server.workerCount, "worker thread")}, ${count(server.readerWriterCount, "reader-writer")}`,
    `${count(server.queueLength ?? 0, "message")} waiting for a thread`,
    `machine: ${count(server.coreCount, "core")}, ${bytes(server.memoryUsed)} of ${bytes(server.memoryTotal)} in use`,
    `last report ${duration(server.lastReport)} ago`,
  ] : [`${roles[server.role] ?? "voter"} at ${server.address}`];
  return html`<tr class="details"><td colspan="6">
    <div class="facts">
      <div><h3>Server</h3><ul>${facts.map(fact => html`<li>${fact}</li>`)}</ul></div>
      ${server.troubles.length > 0 && html`<div><h3>To know</h3><ul>${server.troubles.map(trouble => html`<li>${trouble.text}</li>`)}</ul></div>`}
      ${server.origins?.length > 0 && html`<div><h3>Data and its copies</h3><ul>${server.origins.map(origin => html`<li>${data(origin, server.node)}</li>`)}</ul></div>`}
      ${own.length > 0 && html`<div><h3>Last events</h3><ul>${own.map(event => html`<li>${clock(event.time)} ${event.text}</li>`)}</ul></div>`}
    </div>
    ${maySteer && html`<div class="actions">${actionsFor(server).map(action => html`<button onClick=${() => onAct({ id: `${action.name} ${server.node}`, action, node: server.node })}>${action.title} …</button>`)}</div>`}
  </td></tr>`;
}

function data(origin, node) {
  const copies = (origin.copies ?? []).map(copy => `${copy.node}${!copy.there ? " (away)" : copy.counts ? "" : ` (${count(copy.behind, "entry", "entries")} behind)`}`);
  return `${origin.origin === node ? "its own" : `of ${origin.origin}`}: ${origin.state}${origin.owner && origin.owner !== node ? ` at ${origin.owner}` : ""}, ${copies.length ? `copies on ${copies.join(", ")}` : "no copy"}`;
}

const clock = time => new Date(time).toLocaleTimeString([], { timeStyle: "medium" });

function Events({ events, isHidden }) {
  return html`<section class="card events">
    <header><h2>Newest events</h2></header>
    ${events.length === 0 ? html`<p class="quiet" style="padding: 0 1rem 1rem">${isHidden ? "Events are shown only with the fleet's secret." : "Nothing has happened yet."}</p>`
      : html`<ol>${events.slice(0, 100).map(event => html`<li key=${`${event.time} ${event.node} ${event.text}`}><time datetime=${new Date(event.time).toISOString()}>${clock(event.time)}</time><span>${told(event)}</span></li>`)}</ol>`}
  </section>`;
}

const told = event => `${event.node && !event.text.includes(event.node) ? `${event.node}: ` : ""}${event.text}${event.by && !event.text.includes(event.by) ? `, ordered by ${event.by}` : ""}`;

render(html`<${Page}/>`, document.querySelector("#page"));
