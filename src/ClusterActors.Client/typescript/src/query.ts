// The watched queries of one room. Each is a view with a stream of its own.
import { checked } from "./callbacks.ts";
import { type Condition, reconnecting, refused } from "./condition.ts";
import { invalidArgument, unserializable, withCode } from "./errors.ts";
import { checkInputs, isLargerThan } from "./inputs.ts";
import { LiveView, type ViewSource } from "./live-view.ts";
import { loginsOf } from "./logins.ts";
import { monitorOf } from "./monitor.ts";
import { perConnection } from "./per-connection.ts";
import type { RoomViews } from "./room-views.ts";
import type { HubConnectionLike, WatchedQuery } from "./types.ts";
import { createWeakCache } from "./weak-cache.ts";
import { callArguments, queryStream, type RoomAddress } from "./wire.ts";

/** The places of the queries that may have a stream. Further ones wait in the page, so that they cost the server nothing. */
const admittedOf = perConnection(() => new Set<object>());

/** Returns the function `query` of a room. No other room object has the same `roomName`. */
export function createQueries(connection: HubConnectionLike, address: RoomAddress, views: RoomViews, roomName: string) {
  const cached = createWeakCache<WatchedQuery<unknown, unknown>>();
  return (name: string, given: unknown = {}): WatchedQuery<unknown, unknown> => {
    if (typeof name !== "string") throw invalidArgument(new TypeError("The first argument must be the name of a query."));
    const input = normalized(`${address.type}.${name}`, given);
    return cached(JSON.stringify([name, input]), () => {
      const series = () => JSON.stringify([roomName, name, loginsOf(connection).greeting?.userTag]);
      const view = new LiveView(connection, views, { ...createSource(connection, address, name, input), series });
      return view.owner = {
        input,
        watch: (onResult, options = {}) => view.watch(checked(onResult), options),
        view: view.store,
        series: { get: series, subscribe: listener => monitorOf(connection).listen(() => listener()) },
      } satisfies WatchedQuery<unknown, unknown>;
    });
  };
}

/** Returns the input as the server gets it, with the members of each object in one order. */
function normalized(subject: string, input: unknown): unknown {
  const sorted = (_: string, value: unknown) => typeof value !== "object" || value === null || Array.isArray(value)
    ? Object.freeze(value)
    : Object.freeze(Object.fromEntries(Object.entries(value).sort(([one], [other]) => one < other ? -1 : 1)));
  try {
    checkInputs([input]);
    return JSON.parse(JSON.stringify(input), sorted);
  } catch (error) {
    throw unserializable(subject, false, error);
  }
}

function createSource(connection: HubConnectionLike, address: RoomAddress, name: string, input: unknown): ViewSource {
  const admitted = admittedOf(connection);
  let place = {};
  let tooLarge: Condition | undefined, tooMany: Condition | undefined;
  return {
    name: `${address.type}.${name}`,
    invocation: queryStream(address, name, input),
    changeIn({ ofQueries }) {
      const change = ofQueries.get(name);
      return change && (result => change(result, input));
    },
    admit({ maxCallBytes, maxQueries }) {
      if (admitted.has(place)) return undefined;
      if (admitted.size >= maxQueries)
        return tooMany ??= reconnecting(withCode(new Error(`This page watches ${maxQueries} queries, which is the limit.`), "overloaded"));
      if (maxCallBytes !== null && isLargerThan(maxCallBytes, callArguments(address, name, input)))
        return tooLarge ??= refused(withCode(new Error("This is too large to send."), "too-large"));
      admitted.add(place);
      return undefined;
    },
    release() {
      const left = place;
      place = {};

      // SignalR sends the end of a stream in a microtask, and the server must get that before the next stream.
      queueMicrotask(() => admitted.delete(left) && monitorOf(connection).changed());
    },
  };
}
