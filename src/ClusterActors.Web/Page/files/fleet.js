// What a view of the fleet means: pure functions from the JSON of GET api/v1/fleet to words, levels and numbers.

/** How bad something is. A fact alone keeps the fleet green. */
export const Level = { fact: 0, warning: 1, trouble: 2 };

/** The sign of each state of a server, for those who do not see its colour. */
const signs = { unreachable: "✕", late: "▲", gone: "○", draining: "▽", up: "●" };

const fullFrom = 0.9;
const busyFrom = 90;

// Every server is busy for a moment now and then.
const busyForSeconds = 30;

/** What a lost server last said of itself is no longer true. */
export const isLost = server => server.state === "gone" || server.state === "unreachable";

const byName = new Intl.Collator("en", { numeric: true });

export const compareNames = (one, other) => byName.compare(one, other);

export const number = new Intl.NumberFormat("en");

export const count = (amount, one, many = `${one}s`) => `${number.format(amount)} ${amount === 1 ? one : many}`;

/** Bytes in the largest binary unit: 1.5 GiB. */
export function bytes(amount) {
  if (amount == null) return "–";
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  let unit = 0;
  while (amount >= 1024 && unit < units.length - 1) {
    amount /= 1024;
    unit++;
  }
  return `${unit > 0 && amount < 99.95 ? amount.toFixed(1) : Math.round(amount)} ${units[unit]}`;
}

/** A time in its largest unit: 3 min. */
export function duration(ms) {
  const seconds = ms / 1000;
  return seconds < 9.95 ? `${seconds.toFixed(1)} s`
    : seconds < 60 ? `${Math.floor(seconds)} s`
    : seconds < 3600 ? `${Math.floor(seconds / 60)} min`
    : seconds < 172800 ? `${Math.floor(seconds / 3600)} h`
    : `${Math.floor(seconds / 86400)} days`;
}

/**
 * The servers of a view as rows, those in trouble first. Servers that only manage report nothing and are known as voters.
 * @param fleet The view.
 * @param rates What is known from the views before, by node: messages a second, and CPU over the last seconds.
 */
export function servers(fleet, rates = new Map()) {
  const listed = new Set(fleet.nodes.map(server => server.node));
  const others = (fleet.voters ?? []).filter(voter => voter.node && !listed.has(voter.node));
  const workers = fleet.nodes.filter(server => server.state !== "gone").length;
  const left = fleet.eventsHidden ? new Set(fleet.left) : leavers(fleet.events ?? []);
  return [
    ...fleet.nodes.map(server => row({ ...server, left: left.has(server.node) }, rates.get(server.node) ?? {}, workers)),
    ...others.map(voter => manager(voter)),
  ].sort((one, other) => other.level - one.level || compareNames(one.node, other.node));
}

/** Servers that said goodbye. One that could not be reached before it was given up is lost. */
function leavers(events) {
  const left = new Set();
  const last = new Map();
  for (const { kind, node } of events.toSorted((one, other) => one.time - other.time)) {
    if (kind === "gone" && last.get(node) !== "unreachable") left.add(node);
    else if (kind !== "command" && kind !== "refused") left.delete(node);
    last.set(node, kind);
  }

  return left;
}

function row(server, rate, workers) {
  const troubles = troublesOf(server, rate, workers);
  return {
    ...server, sign: signs[server.state] ?? "▲", troubles, works: true,
    level: Math.max(...troubles.map(trouble => trouble.level), Level.fact),
    cpu: rate.cpu ?? server.cpuUsage,
    rate: isLost(server) ? null : rate.messages,
  };
}

function manager(voter) {
  const state = voter.linked ? "up" : "unreachable";
  const troubles = voter.linked ? [] : [{ level: Level.trouble, node: voter.node, text: "cannot be reached" }];
  return { node: voter.node, state, sign: signs[state], troubles, works: false, level: troubles.length ? Level.trouble : Level.fact, role: voter.role, address: voter.address };
}

function troublesOf(server, rate, workers) {
  const found = [];
  const add = (level, text) => found.push({ level, node: server.node, text });
  const { state, clientCount: clients, maxClientCount: most } = server;
  if (state === "unreachable") add(Level.trouble, "cannot be reached");
  if (state === "late") add(Level.warning, `has not reported for ${duration(server.lastReport)}`);
  if (state === "gone") add(server.left ? Level.fact : Level.warning, server.left ? "has left" : "is lost: it could not be reached for long");
  if (state === "draining") add(Level.warning, clients > 0 ? `is being drained, ${count(clients, "client")} left` : "is drained: nobody is sent to it");
  if (isLost(server)) return found;

  if (most && clients >= most) add(Level.warning, `is full: ${number.format(clients)} of ${count(most, "client")}`);
  else if (most && clients >= most * fullFrom) add(Level.warning, `is nearly full: ${number.format(clients)} of ${count(most, "client")}`);
  if (rate.busy >= busyForSeconds) add(Level.warning, `has no processor to spare: ${Math.round(rate.cpu)} % are in use`);
  for (const origin of server.origins ?? []) {
    const whose = origin.origin === server.node ? "its data" : `the data of ${origin.origin}`;
    const why = origin.why ? `: ${origin.why}` : "";
    if (origin.state === "broken") add(Level.trouble, `does not serve ${whose}, which is damaged${why}`);
    if (origin.state === "waiting") add(Level.trouble, `takes no writes to ${whose}${why}`);
    if (origin.state === "restoring") add(Level.warning, `is fetching ${whose}${progress(origin)}`);
    if (origin.state === "degraded") {
      // A worker without another one has nowhere to copy to.
      if (workers < 2) add(Level.fact, `has ${whose} on its own disk alone until there is another worker`);
      else add(Level.warning, `has ${whose} with fewer copies than wanted${why}`);
    }
  }
  for (const note of server.notes ?? []) add(Level.warning, note.slice(note.indexOf(":") + 1).trim());
  return found;
}

const progress = origin => origin.done != null && origin.of ? `, ${Math.floor(100 * origin.done / origin.of)} % done` : "";

/** A server without a fleet: it has no port for managers, so nobody commands it. */
export const isAlone = fleet => fleet.nodes.length === 1 && fleet.nodes[0].clustersPort === 0 && !fleet.voters?.length;

/**
 * What is wrong in the fleet, the worst first. Nothing or facts alone: all is well.
 * @param fleet The view.
 * @param rows Its servers.
 */
export function troubles(fleet, rows) {
  const found = rows.flatMap(server => server.troubles);
  const open = rows.filter(server => server.works && server.state === "up");
  if (!fleet.authority && !fleet.holder && !isAlone(fleet)) {
    found.push({ level: Level.trouble, text: `No manager may command${fleet.why ? `: ${fleet.why.replace(/\.$/, "")}` : ""}` });
  }
  if (open.length === 0) found.push({ level: Level.trouble, text: "No worker takes clients" });
  else if (open.every(server => server.maxClientCount && server.clientCount >= server.maxClientCount)) {
    found.push({ level: Level.trouble, text: "Every worker is full" });
  }
  for (const voter of fleet.voters ?? []) {
    if (voter.admitted === false) found.push({ level: Level.warning, node: voter.node ?? voter.address, text: "has no vote until it is readmitted" });
  }

  // What concerns the whole fleet comes first among equals.
  return found.sort((one, other) => other.level - one.level || (one.node ? 1 : 0) - (other.node ? 1 : 0));
}

export const sentence = trouble => trouble.node ? `${trouble.node} ${trouble.text}` : trouble.text;

/** Numbers of the whole fleet. */
export function totals(rows) {
  const serving = rows.filter(server => server.works && !isLost(server));
  const sum = of => serving.reduce((total, server) => total + (of(server) ?? 0), 0);
  return {
    servers: rows.filter(server => server.state !== "gone").length,
    clients: sum(server => server.clientCount),
    room: serving.every(server => server.maxClientCount) ? sum(server => server.maxClientCount) : null,
    messages: serving.some(server => server.rate != null) ? sum(server => server.rate) : null,
  };
}

/** What two views that follow each other say together, by node: messages a second, CPU over the last seconds, and for how many seconds that was high. */
export function rates(before, fleet, seconds, known = new Map()) {
  const earlier = new Map((before?.nodes ?? []).map(server => [server.node, server]));
  return new Map(fleet.nodes.map(server => {
    const last = known.get(server.node);
    const cpu = server.cpuUsage == null || last?.cpu == null ? server.cpuUsage : last.cpu + (server.cpuUsage - last.cpu) * Math.min(1, seconds / 10);
    return [server.node, {
      messages: perSecond(earlier.get(server.node), server, seconds) ?? last?.messages,
      cpu,
      busy: cpu >= busyFrom ? (last?.busy ?? 0) + seconds : 0,
    }];
  }));
}

// Reports come once a second and views too, so some views repeat a report: its age says how much time lies between two.
function perSecond(last, server, seconds) {
  if (last?.messageTotal == null || server.messageTotal == null || server.messageTotal < last.messageTotal) return null;
  const between = seconds + (last.lastReport - server.lastReport) / 1000;
  return between < 0.3 ? null : (server.messageTotal - last.messageTotal) / between;
}
