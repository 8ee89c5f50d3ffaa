import { storePainter } from "../painter.ts";
import type { LiveError, LiveStatus, LiveStore } from "../types.ts";

export const none: readonly never[] = Object.freeze([]);

/** A denied connection leaves the data of a page, as it leaves the view. */
export const isRefusal = (status: LiveStatus, error: LiveError | undefined): boolean => status === "refused" && error?.statusCode === undefined;

/** Holds the value of a stream, which runs while the store has listeners. `open` starts it, and returns the function that stops it. */
export function createStreamStore<T>(initial: T, open: (set: (value: T) => void) => () => void): LiveStore<T> {
  const listeners = new Set<() => void>();
  let value = initial;
  let stop: (() => void) | undefined;

  function notify() {
    for (const listener of listeners) listener();
  }

  function set(next: T) {
    value = next;
    storePainter.request(notify);
  }

  // Strict mode unsubscribes and subscribes again, and so does a component that replaces another. The stream outlives that.
  function stopIfUnused() {
    if (listeners.size > 0 || !stop) return;
    stop();
    [value, stop] = [initial, undefined];
  }

  return {
    get: () => value,
    subscribe(listener) {
      stop ??= open(set);
      listeners.add(listener);
      return () => {
        listeners.delete(listener);
        queueMicrotask(stopIfUnused);
      };
    },
  };
}
