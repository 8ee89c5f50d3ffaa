// The rooms of a hub that the server maps with MapRoomHub.
import { checkConnection } from "./callbacks.ts";
import { queueOf } from "./command-queue.ts";
import { withConnectTimeout } from "./connect-timeout.ts";
import { createCookieRenewal } from "./cookie-renewal.ts";
import { loginsOf } from "./logins.ts";
import { monitorOf } from "./monitor.ts";
import { perConnection } from "./per-connection.ts";
import { createRoom, type Room } from "./room.ts";
import { needsPage } from "./sentences.ts";
import { retryForever, startWithRetry } from "./start.ts";
import { createStatusStore } from "./status.ts";
import { maxRetryWindow, type Timer } from "./timing.ts";
import type { AnyRooms, ConnectedRooms, ConnectOptions, HubConnectionLike, OfferedRoom, RoomClient, RoomConnection } from "./types.ts";
import { createWeakCache } from "./weak-cache.ts";

/**
 * Connects to a hub that the server maps with `MapRoomHub`, and returns its rooms immediately. Calls and streams wait for the connection.
 * It has the time limits of `withConnectTimeout`, and retries until you call `close()`, also after a denial. Only a hub that refuses
 * the client ends the attempts. Pass the type `Rooms` of the generated file, so that the compiler checks each name, input, reply, view and entry.
 *
 * In a browser, calls renew a sliding cookie with an occasional request to the hub. Outside a page, as in server rendering, a relative `url`
 * connects to nothing, and each call and stream fails with the code `closed`.
 */
export function connectRooms<TRooms extends Record<keyof TRooms, OfferedRoom> = AnyRooms>(url: string, options: ConnectOptions = {}): ConnectedRooms<TRooms> {
  const { onError, confirmUnload = true, signalR = (globalThis as ConnectOptions).signalR, ...urlOptions } = options;
  if (typeof signalR?.HubConnectionBuilder !== "function")
    throw new Error("connectRooms needs Microsoft's SignalR client. Install @microsoft/signalr, or load /clusteractors/signalr.js first.");
  const { connection, unusable } = buildConnection(signalR.HubConnectionBuilder, url, urlOptions);
  const queue = queueOf(connection);
  queue.confirmUnload = confirmUnload;
  queue.onActivity = createCookieRenewal(() => connection.baseUrl, urlOptions);
  const monitor = monitorOf(connection);
  monitor.onError = onError;
  monitor.isManaged = true;
  const closing = new AbortController();
  let timer: Timer | undefined;

  // A denial can end, as when the user signs in. It is tried again, like one after a reconnect.
  const start = () => startWithRetry(connection, { onError, signal: closing.signal }).catch(() => {
    if (!closing.signal.aborted) timer = setTimeout(start, maxRetryWindow);
  });
  const rooms = roomsOf<TRooms>(connection);
  if (unusable) monitor.end(unusable);
  else start();
  return {
    ...rooms,
    connection,
    close() {
      closing.abort();
      clearTimeout(timer);
      monitor.end();
      return connection.stop();
    },
  };
}

interface OwnConnection extends RoomConnection {
  readonly baseUrl: string;
  stop(): Promise<void>;
}

/** A server that renders a page also runs its call of connectRooms. It gets a connection that must not be started. */
function buildConnection(Builder: new () => any, url: string, options: ConnectOptions): { connection: OwnConnection; unusable?: Error } {
  const build = (address: string) => new Builder().withUrl(address, withConnectTimeout(options)).withAutomaticReconnect(retryForever).build();
  try {
    return { connection: build(url) };
  } catch (cause) {
    if (!needsPage(cause)) throw cause;
    const unusable = new Error(`The address "${url}" is relative, which works only in a page. Pass connectRooms one that begins with http.`, { cause });
    return { connection: build("http://unused.invalid/"), unusable };
  }
}

const clientOf = perConnection(connection => {
  loginsOf(connection).expectRooms();
  return { get: createRoomCache(connection), status: createStatusStore(connection) };
});

/**
 * Like `connectRooms`, for a connection that you build and start yourself. You can call this before `start()`.
 * On an instance that is older than the page, the rooms wait until the connection reaches another one.
 */
export function roomsOf<TRooms extends Record<keyof TRooms, OfferedRoom> = AnyRooms>(connection: HubConnectionLike): RoomClient<TRooms> {
  checkConnection(connection);
  return clientOf(connection) as unknown as RoomClient<TRooms>;
}

function createRoomCache(connection: HubConnectionLike): (type: string, id?: string | null) => Room {
  const cached = createWeakCache<Room>();
  return (type, id = null) => {
    if (typeof type !== "string") throw new TypeError("The first argument must be the name of a room type.");
    if (id !== null && typeof id !== "string") throw new TypeError(`The id of the room ${type} must be a string, but its type is ${typeof id}.`);
    return cached(JSON.stringify([type, id]), () => createRoom(connection, { type, id }));
  };
}
