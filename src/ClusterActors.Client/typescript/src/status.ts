// Gives the page the status of a connection, or of one of its streams.
import { checkConnection, guard } from "./callbacks.ts";
import { type Condition, looksSame } from "./condition.ts";
import { type MonitoredStream, type MonitorListener, monitorOf } from "./monitor.ts";
import { storePainter } from "./painter.ts";
import type { HubConnectionLike, LiveError, LiveStatus, LiveStore, StatusState, StreamOptions, WatchOptions } from "./types.ts";

/**
 * Calls `onStatus` with the status of a connection and of all its watches and follows, and again after each change.
 * `error` is the reason, if one is known. Returns a function that ends the calls.
 */
export function watchStatus(connection: HubConnectionLike, onStatus: (status: LiveStatus, error?: LiveError) => void, options: WatchOptions = {}): () => void {
  checkConnection(connection);
  if (typeof onStatus !== "function") throw new TypeError("The second argument must be a function.");
  return listenToStatus(connection, undefined, { onStatus, onError: options.onError });
}

/** Reports the status of one stream, or without a stream that of all. */
export function listenToStatus(connection: HubConnectionLike, stream: MonitoredStream | undefined, { onStatus, onError }: StreamOptions): () => void {
  if (!onStatus) return () => {};
  const monitor = monitorOf(connection);
  let shown: Condition | undefined;
  const listener: MonitorListener = (worst, outage) => {
    const condition = outage ?? stream?.condition ?? worst;
    if (shown && looksSame(condition, shown)) return;
    shown = condition;
    guard(onError ?? monitor.onError, "watchStatus", () => onStatus(condition.status, condition.error));
  };
  return monitor.listen(listener);
}

export function createStatusStore(connection: HubConnectionLike): LiveStore<StatusState> {
  let snapshot: StatusState = Object.freeze({ status: "reconnecting", error: undefined, pending: 0 });
  return {
    get: () => snapshot,
    subscribe(onChange) {
      const monitor = monitorOf(connection);
      let given: StatusState | undefined;
      const notify = () => {
        if (given === snapshot || !monitor.listeners.has(listener)) return;
        given = snapshot;
        guard(monitor.onError, "watchStatus", onChange);
      };
      const listener: MonitorListener = ({ status, error }) => {
        const { pending } = monitor;
        if (!looksSame({ status, error }, snapshot) || pending !== snapshot.pending) snapshot = Object.freeze({ status, error, pending });
        if (given !== snapshot) storePainter.request(notify);
      };
      return monitor.listen(listener);
    },
  };
}
