// The address tells what the page shows, as in #workspace=3f9a&page=board&project=WEB&issue=WEB-12.
import { useMemo, useSyncExternalStore } from "react";

export type Route = { workspace?: string; page?: string; project?: string; issue?: string };

export const linkTo = (route: Route) => `#${new URLSearchParams(Object.entries(route).filter(([, value]) => value))}`;

export function useRoute(): Route {
  const hash = useSyncExternalStore(onHashChange, () => location.hash);
  return useMemo(() => Object.fromEntries(new URLSearchParams(hash.slice(1))), [hash]);
}

function onHashChange(listener: () => void) {
  addEventListener("hashchange", listener);
  return () => removeEventListener("hashchange", listener);
}
