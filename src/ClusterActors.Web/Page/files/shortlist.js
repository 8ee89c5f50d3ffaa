// Shortens a long list until the user asks for all of it.
import { html, useState } from "./lib/preact.js";
import { number } from "./fleet.js";

/** Returns the items to show, and the footer with the button that shows the others. */
export function useShortList(items, limit, noun) {
  const [showsAll, setShowsAll] = useState(false);
  const footer = items.length > limit && html`<footer class="more">
    <button onClick=${() => setShowsAll(!showsAll)}>${showsAll ? "Show fewer" : `Show all ${number.format(items.length)} ${noun}`}</button>
  </footer>`;
  return [showsAll ? items : items.slice(0, limit), footer];
}
