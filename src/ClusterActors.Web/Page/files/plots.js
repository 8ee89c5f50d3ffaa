// Plots of the last hour. They start with the history from the server and continue with the live views.
import { html, useEffect, useRef } from "./lib/preact.js";
import { compareNames, isLost, number } from "./fleet.js";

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
    this.before = new Map();
    this.version = 0;
  }

  /** Adds a sample if one is due. */
  add(seconds, servers) {
    if (this.times.length > 0 && seconds < this.times.at(-1) + this.step) return;
    const isSum = servers.filter(server => server.isWorker).length > maxServers;
    const rows = isSum ? [sumOf(servers)] : servers;
    for (const node of this.servers.keys()) if (isSum !== (node === allServers)) this.servers.delete(node);
    const passed = seconds - this.times.at(-1);
    this.times.push(seconds);
    for (const row of rows) {
      if (row.isWorker && !this.servers.has(row.node)) this.servers.set(row.node, Object.fromEntries(plotted.map(what => [what, []])));
    }

    const now = new Map(rows.map(row => [row.node, row]));
    const old = this.times.findIndex(time => time >= seconds - hour);
    this.times.splice(0, old);
    for (const [node, series] of this.servers) {
      const row = now.get(node);
      const serves = row && !isLost(row);
      this.#grow(series.clients, serves ? row.clientCount : null, old);
      this.#grow(series.messages, serves ? row.rate : null, old);
      this.#grow(series.cpu, serves ? row.cpu : null, old);

      // A restart resets the counters, which leaves a gap.
      const [failures, calls, time] = counters.map(name => serves ? row[name] - this.before.get(node)?.[name] : NaN);
      this.#grow(series.errors, failures >= 0 ? failures / passed : null, old);
      this.#grow(series.handlerMs, calls > 0 && time >= 0 ? time / calls / 1000 : null, old);
      if (series.clients.every(value => value == null)) this.servers.delete(node);
    }

    this.before = now;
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

/** Draws commands and leader changes as vertical lines. */
const marks = (events, theme) => ({
  hooks: {
    draw: plot => {
      const { ctx, bbox } = plot;
      ctx.save();
      ctx.setLineDash([3, 3]);
      ctx.lineWidth = devicePixelRatio;
      for (const { time, kind } of events()) {
        const x = plot.valToPos(time / 1000, "x", true);
        if (x < bbox.left || x > bbox.left + bbox.width) continue;
        ctx.strokeStyle = kind === "command" ? theme.accent : theme.trouble;
        ctx.beginPath();
        ctx.moveTo(x, bbox.top);
        ctx.lineTo(x, bbox.top + bbox.height);
        ctx.stroke();
      }

      ctx.restore();
    },
  },
});

/** Resolves the current theme colours through an element, because a custom property returns light-dark(...) unresolved. */
function themeColours() {
  const probe = document.createElement("i");
  document.querySelector("main").append(probe);
  const of = name => {
    probe.style.color = `var(${name})`;
    return getComputedStyle(probe).color;
  };
  const found = { soft: of("--soft"), line: of("--line"), accent: of("--accent"), trouble: of("--trouble") };
  probe.remove();
  return found;
}

/** The time axis starts at the first value, so that a new fleet fills the plot. It covers at most the chosen range. */
function span(times, range) {
  const last = times.at(-1) ?? Date.now() / 1000;
  return [Math.max(last - range, Math.min(times[0] ?? last, last - 10)), last];
}

function draw(container, lines, times, unit, range, events) {
  const theme = themeColours();
  const axis = { stroke: () => theme.soft, grid: { stroke: () => theme.line, width: 1 }, ticks: { show: false }, font: "11px system-ui" };
  return new uPlot({
    width: container.clientWidth, height: container.clientHeight, legend: { show: false },
    cursor: { y: false, points: { size: 6 } },
    scales: { x: { time: true, range: plot => span(plot.data[0], range) }, y: { range: (_, __, highest) => [0, Math.max(highest * 1.1, unit === "ms" ? 0.01 : 5)] } },
    axes: [
      { ...axis, size: 26, values: (_, ticks, __, ___, step) => ticks.map(tick => clock(tick, step < 60)), space: 70, incrs: [5, 10, 30, 60, 120, 300, 600, 900, 1800] },
      { ...axis, size: 46, values: (_, ticks) => ticks.map(tick => compact.format(tick)), space: 28 },
    ],
    series: [{}, ...lines.map(line => ({ label: line.name, stroke: line.colour, width: 1.6, points: { show: plot => plot.data[0].length < 8 } }))],
    plugins: [marks(events, theme)],
  }, [times, ...lines.map(line => line.values)], container);
}

const clock = (seconds, hasSeconds) =>
  new Date(seconds * 1000).toLocaleTimeString([], { hour: "2-digit", minute: "2-digit", second: hasSeconds ? "2-digit" : undefined, hourCycle: "h23" });

const compact = new Intl.NumberFormat("en", { notation: "compact" });

/** A plot with a legend of current values. */
export function Plot({ title, what, unit = "", history, range, events, isDark }) {
  const container = useRef();
  const drawn = useRef();
  const lines = history.lines(what);
  const names = lines.map(line => line.name).join("\n");
  const newest = useRef(events);
  newest.current = events;

  useEffect(() => {
    const plot = draw(container.current, lines, history.times, unit, range, () => newest.current);
    const observer = new ResizeObserver(([{ contentRect }]) => plot.setSize({ width: contentRect.width, height: contentRect.height }));
    observer.observe(container.current);
    drawn.current = plot;
    return () => {
      observer.disconnect();
      plot.destroy();
    };
  }, [names, range, isDark]);
  useEffect(() => drawn.current.setData([history.times, ...lines.map(line => line.values)]), [history, history.version, names, range, isDark]);

  const legend = lines.map(line => `${line.name}: ${value(line, unit)}`).join(", ");
  return html`<section class="card">
    <h2>${title}</h2>
    <div class="plot" ref=${container} role="img" aria-label="${title} over time. Current values: ${legend || "none"}"></div>
    <ul class="keys">${lines.map(line => html`<li key=${line.name}><i style=${{ background: line.colour }}></i>${line.name} <b class="number">${value(line, unit)}</b></li>`)}</ul>
  </section>`;
}

const value = (line, unit) => {
  const last = line.values.slice(-2).findLast(value => value != null);
  return last == null ? "–" : `${number.format(last < 10 ? Number(last.toPrecision(2)) : Math.round(last))}${unit && ` ${unit}`}`;
};
