// The figures of the last hour. They start with the history from the server and continue with the live views.
import { compareNames, isLost } from "./fleet.js";

const hour = 3600;
const maxLines = 7;

// A larger fleet is stored only as a sum, under the name allServers.
const maxServers = 200;
const allServers = "*";

const plotted = ["clients", "messages", "cpu", "errors", "handlerMs"];
const counters = ["failureTotal", "handlerSamples", "handlerTime"];

/** The choices for the time axis, in seconds. */
export const ranges = [[120, "2 min"], [600, "10 min"], [hour, "1 h"]];

const sumOf = servers => {
  const serving = servers.filter(server => server.isWorker && !isLost(server));
  const sum = of => serving.reduce((total, server) => total + (of(server) ?? 0), 0);
  return {
    node: allServers, isWorker: true, state: "up", clientCount: sum(server => server.clientCount), rate: sum(server => server.rate), cpu: mean(serving.map(server => server.cpu)),
    ...Object.fromEntries(counters.map(name => [name, sum(server => server[name])])),
  };
};

function mean(values) {
  let [sum, count] = [0, 0];
  for (const value of values) {
    if (value == null) continue;
    sum += value;
    count++;
  }

  return count > 0 ? sum / count : null;
}

// Distinguishable with colour blindness, on light and dark backgrounds.
const colours = ["#2f7ed8", "#e08a00", "#17a17c", "#c44e9b", "#8b7bd8", "#b8860b", "#4fb3d9"];
const rest = "#8a94a3";

/** The last hour of each server, with one value per step. */
export class History {
  constructor({ step = 10, times = [], servers = {} } = {}) {
    this.step = step;
    this.times = times.map(time => time / 1000);
    this.servers = new Map(Object.entries(servers).map(([node, series]) => [node, Object.fromEntries(
      plotted.map(what => [what, [...((what === "cpu" && series.processCpu) || series[what] || times.map(() => null))]]))]));
    this.version = 0;
  }

  /** Adds a sample if one is due. The first call only reads the counters, because a rate needs two readings. */
  add(seconds, servers) {
    if (this.before && (seconds <= this.before.at || seconds < this.times.at(-1) + this.step)) return;
    const isSum = servers.filter(server => server.isWorker).length > maxServers;
    const rows = isSum ? [sumOf(servers)] : servers;
    const [before, now] = [this.before, new Map(rows.map(row => [row.node, row]))];
    this.before = { at: seconds, rows: now };
    if (!before) return;
    for (const node of this.servers.keys()) if (isSum !== (node === allServers)) this.servers.delete(node);
    this.times.push(seconds);
    for (const row of rows) {
      if (row.isWorker && !this.servers.has(row.node)) this.servers.set(row.node, Object.fromEntries(plotted.map(what => [what, []])));
    }

    const old = this.times.findIndex(time => time >= seconds - hour);
    this.times.splice(0, old);
    for (const [node, series] of this.servers) {
      const row = now.get(node);
      const serves = row && !isLost(row);
      this.#grow(series.clients, serves ? row.clientCount : null, old);
      this.#grow(series.messages, serves ? row.rate : null, old);
      this.#grow(series.cpu, serves ? row.cpu : null, old);

      // A restart resets the counters, which leaves a gap.
      const [failures, calls, time] = counters.map(name => serves ? row[name] - before.rows.get(node)?.[name] : NaN);
      this.#grow(series.errors, failures >= 0 ? failures / (seconds - before.at) : null, old);
      this.#grow(series.handlerMs, calls > 0 && time >= 0 ? time / calls / 1000 : null, old);
      if (series.clients.every(value => value == null)) this.servers.delete(node);
    }

    this.version++;
  }

  /** Returns the lines of a plot: the servers with the highest mean, and the average of the others. */
  lines(what) {
    const order = [...this.servers].map(([node, series]) => ({ node, values: series[what], mean: mean(series[what]) ?? -1 }))
      .sort((one, other) => other.mean - one.mean || compareNames(one.node, other.node));
    const shown = order.slice(0, order.length > maxLines + 1 ? maxLines : maxLines + 1).sort((one, other) => compareNames(one.node, other.node));
    const others = order.slice(shown.length);
    const lines = shown.map(({ node, values }, index) => ({ name: node === allServers ? "all servers" : node, colour: colours[index] ?? rest, values }));
    if (others.length > 0) {
      const values = this.times.map((_, at) => mean(others.map(series => series.values[at])));
      lines.push({ name: `${others.length} others (average)`, colour: rest, values });
    }

    return lines;
  }

  // Pads the series of a server that joined later with null.
  #grow(values, value, old) {
    while (values.length < this.times.length + old - 1) values.unshift(null);
    values.push(value ?? null);
    values.splice(0, old);
  }
}
