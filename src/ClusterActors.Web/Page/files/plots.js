// Draws the lines of a History.
import { html, useEffect, useRef } from "./lib/preact.js";
import { number } from "./fleet.js";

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
      { ...axis, size: unit === "ms" ? 68 : 52, values: (_, ticks) => ticks.map(tick => withUnit(compact.format(tick), unit)), space: 28 },
    ],
    series: [{}, ...lines.map(line => ({ label: line.name, stroke: line.colour, width: 1.6, points: { show: plot => plot.data[0].length < 8 } }))],
    plugins: [marks(events, theme)],
  }, [times, ...lines.map(line => line.values)], container);
}

const clock = (seconds, hasSeconds) =>
  new Date(seconds * 1000).toLocaleTimeString([], { hour: "2-digit", minute: "2-digit", second: hasSeconds ? "2-digit" : undefined, hourCycle: "h23" });

const compact = new Intl.NumberFormat("en", { notation: "compact" });

const withUnit = (text, unit) => !unit || unit.startsWith("/") ? text + unit : `${text} ${unit}`;

/** The legend of the vertical lines, which all plots share. */
export const MarkKeys = () => html`<ul class="keys" aria-label="Vertical lines in the plots">
  <li><i class="mark command"></i>command</li>
  <li><i class="mark leader"></i>leader elected or lost</li>
</ul>`;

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
  return last == null ? "–" : withUnit(number.format(last < 10 ? Number(last.toPrecision(2)) : Math.round(last)), unit);
};
