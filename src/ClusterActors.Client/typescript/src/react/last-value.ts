import type { LiveStore } from "../types.ts";

/**
 * Returns a store for one component, which remembers what that has shown. `merge` decides how much of it a new value of the source replaces.
 *
 * A hidden Activity unsubscribes, so the source may begin again without data. Showing that would unmount the children, and lose their state.
 * The source itself must forget, or a component that mounts much later would begin with old data.
 */
export function rememberLast<T>(source: LiveStore<T>, initial: T, merge: (next: T, shown: T) => T): LiveStore<T> {
  let seen = initial, shown = initial;
  return {
    subscribe: source.subscribe,
    get() {
      const next = source.get();
      if (next !== seen) [seen, shown] = [next, merge(next, shown)];
      return shown;
    },
  };
}
