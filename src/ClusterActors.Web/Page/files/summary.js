// The status at the top of the page: the worst problem, and some of the others.
import { html, useEffect, useState } from "./lib/preact.js";
import { Level, number, sentence, signs } from "./fleet.js";

const headings = ["All is well", "Warning", "Error"];
const maxNotices = 4;
const maxDashboards = 8;

/**
 * @param found The problems and facts, the most severe first.
 * @param elsewhere The dashboards of other nodes, to offer while this one does not respond.
 * @param scope What the status covers.
 */
export function Summary({ found, elsewhere = [], scope }) {
  const [showsAll, setShowsAll] = useState(false);
  const level = found[0]?.level ?? Level.fact;
  const isWell = level === Level.fact;
  const others = isWell ? found : found.slice(1);
  const title = `${signs[level]} ${isWell ? "ClusterActors" : sentence(found[0])}`;
  useEffect(() => {
    document.title = title;
  }, [title]);

  // Only the heading is announced, because the counts in the other lines change all the time.
  return html`<section class="card summary level-${level}" aria-label="Status">
    <span class="sign" aria-hidden="true">${signs[level]}</span>
    <div class="words">
      <p role="status">${isWell ? html`<strong>${headings[level]}</strong>` : headings[level]}</p>
      ${!isWell && html`<strong><${Line} trouble=${found[0]}/></strong>`}
      ${elsewhere.length > 0 && html`<ul class="elsewhere">
        ${elsewhere.slice(0, maxDashboards).map(({ node, url }) => html`<li>Try ${node} at <a href=${url}>${url}</a></li>`)}
      </ul>`}
      ${others.length > 0 && html`<ul>
        ${(showsAll ? others : others.slice(0, maxNotices)).map(other => html`<li><${Line} trouble=${other}/></li>`)}
        ${others.length > maxNotices && html`<li>
          <button class="plain link" onClick=${() => setShowsAll(!showsAll)}>${showsAll ? "Show fewer" : `and ${number.format(others.length - maxNotices)} more`}</button>
        </li>`}
      </ul>`}
    </div>
    <span class="scope">${scope}</span>
  </section>`;
}

const Line = ({ trouble }) => trouble.section ? html`<a href="#${trouble.section}">${sentence(trouble)}</a>` : sentence(trouble);
