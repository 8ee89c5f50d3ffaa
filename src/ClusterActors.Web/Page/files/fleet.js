// Pure functions that turn the JSON of GET api/v1/fleet into rows and numbers. The server has judged the fleet in its field "health".

/** Severity. The level fact is informational and keeps the fleet green. */
export const Level = { fact: 0, warning: 1, trouble: 2 };

/** A symbol for each level and each server state, so that they do not depend on colour alone. */
export const signs = ["●", "▲", "✕"];
const stateSigns = { unreachable: "✕", lost: "✕", late: "▲", gone: "○", draining: "▽", up: "●" };
const levels = { info: Level.fact, warning: Level.warning, error: Level.trouble };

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

const troubleOf = problem => ({ ...problem, level: levels[problem.level] });

/**
 * Returns the servers as rows, the most severe first. Dedicated managers and missing workers have no report.
 * @param fleet The view.
 * @param rates The result of rates(): messages per second and smoothed CPU usage, by node.
 */
export function servers(fleet, rates = new Map()) {
  const reports = new Map(fleet.nodes.map(server => [server.node, server]));
  return fleet.health.servers.map(({ node, state, address, application, lacksPort }) => {
    const report = reports.get(node);
    const rate = rates.get(node) ?? {};
    const troubles = [...fleet.health.problems.filter(problem => problem.node === node).map(troubleOf), ...report && !isLost(report) ? cpuTroubles(node, rate) : []];
    return {
      state, ...report ? worker(report, rate, lacksPort) : voter(fleet, node, address), node, address, troubles, isApplication: application,
      stateText: state, sign: stateSigns[state] ?? "▲", level: Math.max(...troubles.map(trouble => trouble.level), Level.fact),
    };
  }).sort((one, other) => other.level - one.level || compareNames(one.node, other.node));
}

const worker = (report, rate, lacksPort) => ({
  ...report, isWorker: true,
  maxClientCount: lacksPort ? 0 : report.maxClientCount,
  uptime: report.uptime == null || isLost(report) ? null : report.uptime + report.lastReport,
  cpu: rate.cpu ?? cpuOf(report),
  rate: isLost(report) ? null : rate.messages,
});

function voter(fleet, node, address) {
  const known = fleet.voters?.find(voter => voter.address === address) ?? {};
  return { ...known, isWorker: false, role: known.role ?? (node === fleet.manager ? 2 : undefined), cpu: cpuOf(known) };
}

// One view cannot tell a peak from a lasting load, so only the page, which sees them all, adds this warning.
const cpuTroubles = (node, rate) => rate.busy >= busyForSeconds ? [{ level: Level.warning, node, text: `is at ${Math.round(rate.cpu)} % CPU` }] : [];

/** Whether a worker serves clients on its own ports. The hubs of a web application do not run as a handler. */
export const runsHandler = rows => rows.some(server => server.isWorker && !server.isApplication);

// Other programs on the machine are not this server's load. CshBBrain servers report neither figure.
const cpuOf = server => server.processCpuUsage ?? server.cpuUsage;

/** Returns how many more voters may be lost before there is no majority, or null if the voters are unknown. */
export function spareVoters(fleet) {
  if (!fleet.voters?.length) return null;
  const { voting } = fleet.health;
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

/** A standalone server has no cluster port and accepts only the commands for its clients. */
export const isStandalone = fleet => fleet.nodes.length === 1 && fleet.nodes[0].clustersPort === 0 && !fleet.voters?.length;

/**
 * Returns the problems of the fleet, the most severe first. The fleet is healthy if there are only facts.
 * @param fleet The view.
 * @param rows Its servers.
 * @param others Problems of the page itself.
 */
export function troubles(fleet, rows, others = []) {
  const names = new Set(rows.map(server => server.node));
  const found = [...fleet.health.problems.filter(problem => !names.has(problem.node)).map(troubleOf), ...rows.flatMap(server => server.troubles)];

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
    capacity: serving.every(server => server.maxClientCount != null) ? sum(server => server.maxClientCount) : null,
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
  const running = servers(view).filter(server => !isLost(server));
  const urls = new Map(running.filter(server => server.node !== own && /^https?:\/\//.test(server.dashboard)).map(server => [server.node, server.dashboard]));
  return [...urls].map(([node, url]) => ({ node, url }));
}
