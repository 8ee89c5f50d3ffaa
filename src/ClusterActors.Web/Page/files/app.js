// The dashboard: a status summary, the application's hubs, rooms and jobs, and the fleet that runs them.
import { html, render, useEffect, useRef, useState } from "./lib/preact.js";
import { ActionDialog } from "./actions.js";
import { get, watch } from "./api.js";
import { Data, useData } from "./data.js";
import { Errors } from "./errors.js";
import { Events } from "./events.js";
import { useFailure } from "./failure.js";
import { Guarded } from "./guarded.js";
import { count, isStandalone, Level, otherDashboards, rates, runsHandler, servers, totals, troubles } from "./fleet.js";
import { History, ranges } from "./history.js";
import { Hubs } from "./hubs.js";
import { Jobs } from "./jobs.js";
import { Moves } from "./moves.js";
import { Overview } from "./overview.js";
import { MarkKeys, Plot } from "./plots.js";
import { usePoll } from "./poll.js";
import { Projections } from "./projections.js";
import { RoomDialog } from "./room.js";
import { hasRooms, Rooms, useRooms } from "./rooms.js";
import { clientsTitle, Servers, Totals } from "./servers.js";
import { useSession } from "./session.js";
import { ExternalSignIn, SignIn } from "./signin.js";
import { Summary } from "./summary.js";

// Commands and leader changes are marked in the plots, because they explain changes in load.
const marked = ["command", "authority", "no-authority"];

const waitingTexts = { open: "Loading …", lost: "The dashboard server is not responding." };

function Page({ onFailure }) {
  const { session, hasEnded, losses, why, check, signOut } = useSession();
  useEffect(() => {
    if (session && !session.maySee) document.title = "Sign in to ClusterActors";
  }, [session]);
  if (!session) return html`<p class="quiet" role="status">${why ?? "Loading …"}</p>`;
  if (session.isExternal) return html`<${ExternalSignIn}/>`;
  if (!session.maySee) return html`<${SignIn} hasEnded=${hasEnded} onDone=${check}/>`;

  // The key discards everything that the page has loaded with rights that the user no longer has.
  return html`<${Dashboard} key=${losses} session=${session} hasEnded=${hasEnded} onSession=${check} onSignOut=${signOut} onFailure=${onFailure}/>`;
}

function Dashboard({ session, hasEnded, onSession, onSignOut, onFailure }) {
  const [fleet, setFleet] = useState();
  const [link, setLink] = useState({ state: "open" });
  const [action, setAction] = useState();
  const [room, setRoom] = useState();
  const [range, setRange] = useState(ranges.at(-1)[0]);
  const isDark = useIsDark();
  const stored = useData();
  const { reply: activity, why } = usePoll("activity");
  const rooms = useRooms(activity);
  const known = useRef({ rates: new Map(), history: new History() });

  useEffect(() => {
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
    return watch(onView, (state, why) => setLink(link => link.state === state && link.why === why ? link : { state, why }), onFailure, onSession);

    // Only other rights need a new stream. Behind a load balancer, the rest of the session changes with each request.
  }, [session.signedIn, session.maySteer]);

  if (!fleet) return html`<p class="quiet" role="status">${link.why ?? waitingTexts[link.state]}</p>`;
  const rows = servers(fleet, known.current.rates);
  const events = [...(fleet.events ?? [])].sort((one, other) => other.time - one.time);
  const plot = { history: known.current.history, range, events: events.filter(event => marked.includes(event.kind)), isDark };
  const isStale = link.state !== "open";
  const maySteer = session.maySteer && !isStale;
  const hasHandler = runsHandler(rows);
  const isApplication = !hasHandler && (session.application || rows.some(server => server.isWorker));
  const hasHubs = activity?.hubs.length > 0;
  const showsApplication = isApplication || hasHubs || hasRooms(rooms.view);
  const panel = { activity, why, isOperator: session.maySteer, onRoom: setRoom };
  const sections = [
    hasHubs && ["hubs", "Hubs"], hasRooms(rooms.view) && ["rooms", "Rooms"], hasRooms(rooms.view) && ["jobs", "Jobs"],
    activity?.projections.length > 0 && ["projections", "Projections"], showsApplication && ["fleet", "Fleet"],
  ];
  const found = staleness(link) ?? troubles(
    fleet, rows, showsApplication && why ? [{ level: Level.warning, text: `The figures of hubs and rooms are stale. ${why.replace(/\.$/, "")}` }] : []);
  return html`
    <${Top} session=${session} fleet=${fleet} sections=${sections.filter(Boolean)} onSession=${onSession} onSignOut=${onSignOut}/>
    ${hasEnded && html`<p class="notice level-1 ended" role="alert">Your session has ended. Sign in again to see events and send commands.</p>`}
    <${Summary} found=${found} elsewhere=${link.state === "lost" ? otherDashboards(fleet, session.node) : []} scope=${count(totals(rows).servers, isApplication ? "instance" : "server")}/>
    <div class="panels ${isStale ? "outdated" : ""}">
      ${showsApplication && html`
        ${activity && html`<${Overview} ...${panel} rows=${rows} rooms=${rooms}/><${Errors} ...${panel}/>`}
        ${hasHubs && html`<${Hubs} ...${panel}/>`}
        <${Rooms} ...${rooms} busiest=${activity?.busiestRooms} isOperator=${session.maySteer} onRoom=${setRoom}/>
        <${Jobs} rooms=${rooms} isOperator=${session.maySteer} onRoom=${setRoom}/>
        ${activity && html`<${Projections} ...${panel}/>`}
        <h2 id="fleet" class="division">Fleet</h2>`}
      <${Totals} fleet=${fleet} rows=${rows} isApplication=${isApplication} isStale=${isStale}/>
      <${Moves} rows=${rows} maySteer=${maySteer}/>
      <${Servers} rows=${rows} events=${events} maySteer=${maySteer} isStandalone=${isStandalone(fleet)} isApplication=${isApplication} isStale=${isStale} onAct=${setAction}/>
      <${Plots} plot=${plot} onRange=${setRange} isApplication=${isApplication} hasHandler=${hasHandler}/>
      <${Data} ...${stored} isStale=${isStale}/>
      <${Events} events=${events} isHidden=${fleet.eventsHidden}/>
    </div>
    ${room && html`<${RoomDialog} type=${room.type} id=${room.id} onEnd=${() => setRoom()}/>`}
    ${action && html`<${ActionDialog} key=${action.id} ...${action} rows=${rows} isStandalone=${isStandalone(fleet)} onEnd=${() => setAction()}/>`}`;
}

/** Returns the only problem to report while the whole page is stale. */
function staleness({ state, why }) {
  if (state === "lost") return [{ level: Level.trouble, text: "The dashboard server is not responding. The data shown is stale" }];
  if (state === "unknown") return [{ level: Level.trouble, text: `No manager is responding. The data shown is stale. ${why.replace(/\.$/, "")}` }];
}

const Plots = ({ plot, onRange, isApplication, hasHandler }) => html`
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
    ${hasHandler && html`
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

function Top({ session, fleet, sections, onSession, onSignOut }) {
  const [isSigningIn, setIsSigningIn] = useState(false);
  const [failure, attempt] = useFailure();

  // The command "dashboard" has only the rights of the secret with which it was started.
  const isReadOnly = session.role === 0 && !session.maySteer;
  return html`<header class="top">
    <h1>ClusterActors</h1>
    <nav aria-label="Sections">${sections.map(([id, title]) => html`<a key=${id} href="#${id}">${title}</a>`)}</nav>
    <span class="quiet">as seen by ${fleet.manager}</span>
    ${session.signedIn && html`<button onClick=${() => attempt(onSignOut())}>Sign out</button>`}
    ${isReadOnly && html`<span class="quiet">read-only, because it was started with --viewer</span>`}
    ${!session.maySteer && !isReadOnly && html`<button onClick=${() => setIsSigningIn(true)}>Sign in to send commands</button>`}
    ${isSigningIn && html`<${SignIn} isDialog onDone=${() => (setIsSigningIn(false), onSession())} onEnd=${() => setIsSigningIn(false)}/>`}
  </header>
  ${failure && session.signedIn && html`<p class="notice level-2" role="alert">The sign-out has failed, so you may still be signed in. ${failure}</p>`}`;
}

// The second click of a double click would repeat a command, or confirm the question that the first one has raised.
addEventListener("click", event => {
  if (event.detail < 2 || !event.target.closest("button")) return;
  event.preventDefault();
  event.stopPropagation();
}, { capture: true });

render(html`<${Guarded} page=${Page}/>`, document.querySelector("#page"));
