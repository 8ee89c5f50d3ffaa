// An error boundary. Without it, a script error would leave the last picture on the screen, which may say that all is well.
import { html, useEffect, useErrorBoundary, useState } from "./lib/preact.js";
import { Level } from "./fleet.js";
import { Summary } from "./summary.js";

const retryMs = 5000;

/** Shows the page, or its error until the next attempt. The page passes errors outside rendering to its `onFailure`. */
export function Guarded({ page }) {
  const [reported, setReported] = useState();
  const [caught, reset] = useErrorBoundary();
  const error = caught ?? reported;
  useEffect(() => {
    if (!error) return;
    console.error(error);
    const timer = setTimeout(() => (reset(), setReported()), retryMs);
    return () => clearTimeout(timer);
  }, [error]);

  if (!error) return html`<${page} onFailure=${setReported}/>`;
  return html`<${Summary} found=${[
    { level: Level.trouble, text: `The dashboard cannot show the fleet, and tries again. ${error}`.replace(/\.$/, "") },
    { level: Level.fact, text: "The browser's console has the details. The command \"clusteractors status\" also shows the fleet" },
  ]}/>`;
}
