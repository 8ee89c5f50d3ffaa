// The moves of clients that are in progress, whoever started them.
import { html, useRef } from "./lib/preact.js";
import { post } from "./api.js";
import { useFailure } from "./failure.js";
import { count, isLost } from "./fleet.js";

export function Moves({ rows, maySteer }) {
  // Reports have only what is left, so a bar starts at the highest number that this page has seen.
  const totals = useRef(new Map());
  const [error, attempt] = useFailure();
  const moving = rows.filter(server => server.moving > 0 && !isLost(server));
  totals.current = new Map(moving.map(server => [server.node, Math.max(server.moving, totals.current.get(server.node) ?? 0)]));
  if (moving.length === 0) return null;

  const stop = node => attempt(post(`servers/${encodeURIComponent(node)}/commands`, { command: "stop-moving" }));
  return html`<section class="card moves">
    <h2>Moving clients</h2>
    ${moving.map(server => html`<div key=${server.node}>
      <span><b>${server.node}</b> ${server.state === "draining" ? "drain" : "rebalance"}: <span class="number">${count(server.moving, "client")}</span> left</span>
      <progress max=${totals.current.get(server.node)} value=${totals.current.get(server.node) - server.moving} aria-label="Progress of ${server.node}"></progress>
      ${maySteer && html`<button onClick=${() => stop(server.node)}>Stop</button>`}
    </div>`)}
    ${error && html`<p class="notice level-2" role="alert">${error}</p>`}
  </section>`;
}
