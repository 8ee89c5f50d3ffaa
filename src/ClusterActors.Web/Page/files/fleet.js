// Pure functions that turn the JSON of GET api/v1/fleet into messages, severity levels and numbers.

/** Severity. The level fact is informational and keeps the fleet green. */
export const Level = { fact: 0, warning: 1, trouble: 2 };

/** A symbol for each level and each server state, so that they do not depend on colour alone. */
export const signs = ["●", "▲", "✕"];
const stateSigns = { unreachable: "✕", lost: "✕", late: "▲", gone: "○", draining: "▽", up: "●" };

const nearlyFullRatio = 0.9;
const busyPercent = 90;

// Short CPU peaks are normal.
const busyForSeconds = 30;

/** The last report of a lost server is stale. */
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
 * Returns the servers as rows, the most severe first. Pure managers send no reports and appear only as voters.
 * @param fleet The view.
 * @param rates The result of rates(): messages per second and smoothed CPU usage, by node.
 */
export function servers(fleet, rates = new Map()) {
  const listed = new Set(fleet.nodes.map(server => server.node));
  const others = (fleet.voters ?? []).filter(voter => voter.node && !listed.has(voter.node));
  const workers = fleet.nodes.filter(server => server.state !== "gone").length;
  const left = fleet.eventsHidden ? new Set(fleet.left) : leftGracefully(fleet.events ?? []);
  return [
    ...fleet.nodes.map(server => row({ ...server, left: left.has(server.node) }, rates.get(server.node) ?? {}, workers)),
    ...others.map(voter => manager(voter, voter.node === fleet.manager)),
  ].sort((one, other) => other.level - one.level || compareNames(one.node, other.node));
}

/** Returns the servers that shut down gracefully. A server that was unreachable before it was gone is lost instead. */
function leftGracefully(events) {
  const left = new Set();
  const last = new Map();
  for (const { kind, node } of events.toSorted((one, other) => one.time - other.time)) {
    if (kind === "gone" && last.get(node) !== "unreachable") left.add(node);
    else if (kind !== "command" && kind !== "refused") left.delete(node);
    last.set(node, kind);
  }

  return left;
}

// The state "draining" stands for every reason why a worker wants no new clients.
const wordOfDraining = server => server.starting ? "starting" : server.notReady ? "not ready" : "draining";

function row(server, rate, workers) {
  const troubles = troublesOf(server, rate, workers);
  const state = server.state === "gone" && !server.left ? "lost" : server.state;
  return {
    ...server, sign: stateSigns[state] ?? "▲", troubles, isWorker: true,
    level: Math.max(...troubles.map(trouble => trouble.level), Level.fact),
    stateText: server.state === "draining" ? wordOfDraining(server) : state,
    uptime: server.uptime == null || isLost(server) ? null : server.uptime + server.lastReport,
    cpu: rate.cpu ?? cpuOf(server),
    rate: isLost(server) ? null : rate.messages,
  };
}

function manager(voter, isViewer) {
  const state = voter.linked ? "up" : "unreachable";
  const troubles = voter.linked ? [] : [{ level: Level.trouble, node: voter.node, text: "cannot be reached" }];
  return {
    node: voter.node, state, stateText: state, sign: stateSigns[state], troubles, isWorker: false, level: troubles.length ? Level.trouble : Level.fact,
    role: voter.role ?? (isViewer ? 2 : undefined), address: voter.address, release: voter.release, uptime: voter.uptime,
    cpu: cpuOf(voter), cpuUsage: voter.cpuUsage, memoryTotal: voter.memoryTotal, memoryUsed: voter.memoryUsed, processMemory: voter.processMemory,
  };
}

// Other programs on the machine are not this server's load. CshBBrain servers report neither figure.
const cpuOf = server => server.processCpuUsage ?? server.cpuUsage;

/** Returns how many more voters may be lost before there is no majority, or null if the voters are unknown. */
export function spareVoters(fleet) {
  if (!fleet.voters?.length) return null;
  const voting = fleet.voters.filter(voter => voter.linked && voter.admitted !== false && !(voter.silent > 0)).length;
  return { voting, all: fleet.voters.length, spare: voting - Math.floor(fleet.voters.length / 2) - 1 };
}

/** Returns the versions that run, as [text, number of servers], the most common first. */
export function versions(rows, what) {
  const counts = new Map();
  for (const server of rows.filter(server => !isLost(server) && (server[what] || what === "release"))) {
    const version = server[what] ?? "unknown";
    counts.set(version, (counts.get(version) ?? 0) + 1);
  }

  return [...counts].sort((one, other) => other[1] - one[1] || compareNames(one[0], other[0]));
}

function troublesOf(server, rate, workers) {
  const found = [];
  const add = (level, text) => found.push({ level, node: server.node, text });
  const { state, clientCount: clients, maxClientCount: maxClients } = server;
  if (state === "unreachable") add(Level.trouble, "cannot be reached");
  if (state === "late") add(Level.warning, `has not reported for ${duration(server.lastReport)}`);
  if (state === "gone") add(server.left ? Level.fact : Level.trouble, server.left ? "has left" : "is lost: it was unreachable for too long");
  if (state === "draining" && server.starting) add(Level.warning, "is starting");
  else if (state === "draining" && server.lastResort) add(Level.warning, "is not ready, and gets only the clients that no other worker can take");
  else if (state === "draining" && server.notReady) add(Level.warning, "is not ready, and gets no new clients until it can write");
  else if (state === "draining") add(Level.warning, clients > 0 ? `is draining, ${count(clients, "client")} left` : "is drained and gets no new clients");
  if (isLost(server)) return found;

  if (maxClients && clients >= maxClients) add(Level.warning, `is full: ${number.format(clients)} of ${count(maxClients, "client")}`);
  else if (maxClients && clients >= maxClients * nearlyFullRatio) add(Level.warning, `is nearly full: ${number.format(clients)} of ${count(maxClients, "client")}`);
  if (rate.busy >= busyForSeconds) add(Level.warning, `is at ${Math.round(rate.cpu)} % CPU`);
  for (const origin of server.origins ?? []) {
    const store = origin.origin === server.node ? "its store" : `store ${origin.origin}`;
    const why = origin.why ? `: ${origin.why}` : "";
    const add = (level, text) => found.push({ level, node: server.node, store: origin.origin, text });
    if (origin.state === "broken") add(Level.trouble, `does not serve ${store}, which is damaged${why}`);
    if (origin.state === "waiting") add(Level.trouble, `rejects writes to ${store}${why}`);
    if (origin.state === "restoring") add(Level.warning, `is restoring ${store}${progress(origin)}`);
    if (origin.state === "degraded") {
      // A single worker cannot have replicas.
      if (workers < 2) add(Level.fact, `has no replica of ${store} until another worker joins`);
      else add(Level.warning, `has too few replicas of ${store}${why}`);
    }
  }
  for (const note of server.notes ?? []) add(note.startsWith("moving clients:") ? Level.fact : Level.warning, note.slice(note.indexOf(":") + 1).trim());
  return found;
}

const progress = origin => origin.done != null && origin.of ? `, ${Math.floor(100 * origin.done / origin.of)} % done` : "";

/** A standalone server has no cluster port and accepts no commands. */
export const isStandalone = fleet => fleet.nodes.length === 1 && fleet.nodes[0].clustersPort === 0 && !fleet.voters?.length;

/**
 * Returns the problems of the fleet, the most severe first. The fleet is healthy if there are only facts.
 * @param fleet The view.
 * @param rows Its servers.
 * @param others Problems from other sources, such as the data view.
 */
export function troubles(fleet, rows, others = []) {
  const found = rows.flatMap(server => server.troubles);
  const open = rows.filter(server => server.isWorker && server.state === "up");
  if (!fleet.authority && !fleet.holder && !isStandalone(fleet)) {
    found.push({ level: Level.trouble, text: `No leader${fleet.why ? `: ${fleet.why.replace(/\.$/, "")}` : ""}` });
  }
  if (open.length === 0) found.push({ level: Level.trouble, text: "No worker accepts clients" });
  else if (open.every(server => server.maxClientCount && server.clientCount >= server.maxClientCount)) {
    found.push({ level: Level.trouble, text: "Every worker is full" });
  }
  const voters = spareVoters(fleet);
  if (voters?.all > 2 && voters.spare === 0) found.push({ level: Level.warning, text: "The fleet has no leader if one more voter fails" });
  const remedy = fleet.voters?.some(voter => voter.admitted) ? "it is readmitted" : "all voters have started";
  for (const voter of fleet.voters ?? []) {
    if (voter.admitted === false) found.push({ level: Level.warning, node: voter.node ?? voter.address, text: `cannot vote until ${remedy}` });
  }

  // At the same level, fleet-wide problems come first.
  return [...found, ...others].sort((one, other) => other.level - one.level || (one.node ? 1 : 0) - (other.node ? 1 : 0));
}

export const sentence = trouble => trouble.node ? `${trouble.node} ${trouble.text}` : trouble.text;

/** Returns the totals of the fleet. */
export function totals(rows) {
  const serving = rows.filter(server => server.isWorker && !isLost(server));
  const sum = of => serving.reduce((total, server) => total + (of(server) ?? 0), 0);
  return {
    servers: rows.filter(server => server.state !== "gone").length,
    clients: sum(server => server.clientCount),
    capacity: serving.every(server => server.maxClientCount) ? sum(server => server.maxClientCount) : null,
    messages: serving.some(server => server.rate != null) ? sum(server => server.rate) : null,
  };
}

/** Derives from two consecutive views, by node: messages per second, smoothed CPU usage, and the seconds of high CPU usage. */
export function rates(before, fleet, seconds, known = new Map()) {
  const earlier = new Map((before?.nodes ?? []).map(server => [server.node, server]));
  return new Map(fleet.nodes.map(server => {
    const last = known.get(server.node);
    const now = cpuOf(server);
    const cpu = now == null || last?.cpu == null ? now : last.cpu + (now - last.cpu) * Math.min(1, seconds / 10);
    return [server.node, {
      messages: perSecond(earlier.get(server.node), server, seconds) ?? last?.messages,
      cpu,
      busy: cpu >= busyPercent ? (last?.busy ?? 0) + seconds : 0,
    }];
  }));
}

// Reports and views both arrive every second, so some views repeat a report. The age of each report gives the real interval.
function perSecond(last, server, seconds) {
  if (last?.messageTotal == null || server.messageTotal == null || server.messageTotal < last.messageTotal) return null;
  const between = seconds + (last.lastReport - server.lastReport) / 1000;
  return between < 0.3 ? null : (server.messageTotal - last.messageTotal) / between;
}

/** Returns the dashboards of the nodes that were running in a view, except that of the node `own`, as `{ node, url }`. */
export function otherDashboards(view, own) {
  const running = [...(view.voters ?? []).filter(voter => voter.linked), ...view.nodes.filter(server => !["unreachable", "gone"].includes(server.state))];
  const urls = new Map(running.filter(server => server.node !== own && /^https?:\/\//.test(server.dashboard)).map(server => [server.node, server.dashboard]));
  return [...urls].map(([node, url]) => ({ node, url }));
}
