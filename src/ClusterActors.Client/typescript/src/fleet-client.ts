// The declarations of clusteractors.js, the client of the node console. That script is written by hand.

/** Text or binary data of a message. */
export type FleetData = string | ArrayBuffer;

/** The state of a client. */
export interface FleetState {
  /** `asking` a manager for a worker, `connected`, `waiting` before the next attempt, or `closed` by `close()`. */
  name: "asking" | "connected" | "waiting" | "closed";
  /** Node id of the connected worker. */
  node?: string;
  /** Address of the connected worker. */
  address?: string;
  /** A human-readable reason for the state. */
  why?: string;
  /** While `waiting`: the HTTP status with which a worker refused the client, such as 401 for a rejected token. */
  status?: number;
  /** While `waiting`: the WebSocket close code of the connection that ended. */
  code?: number;
}

export interface FleetOptions {
  /** Client ports of managers, as `host:port` or `wss://host:port/`. The default scheme follows the page. */
  managers?: string[];
  /** A worker to connect to first. It is also the fallback when no manager replies. */
  worker?: string | null;
  /** Clients with the same key get the same worker while it is up. */
  key?: string | null;
  /** The access token, or a function that returns one before each connection. */
  token?: string | null | (() => string | Promise<string>);
  /** How long a server may take to reply, in ms. The default is 5000. */
  timeout?: number;
  /** The WebSocket class, if it is not the global one. */
  webSocket?: unknown;
}

/** Requests a worker from a manager, connects to it, and reconnects when the connection is lost. */
export declare class FleetClient {
  constructor(options: FleetOptions);
  /** Called for each message. */
  onmessage: (data: FleetData) => void;
  /** Called when the state changes. An exception is reported as uncaught, which ends a Node.js process. */
  onstate: (state: FleetState) => void;
  /** Sends a message. Returns false, and sends nothing, if there is no connection. */
  send(data: string | ArrayBuffer | ArrayBufferView | Blob): boolean;
  /** Closes the connection and stops reconnecting. */
  close(): void;
}

/** An entry of the fleet store. `text` is `bytes` decoded as UTF-8. */
export interface StoreEntry { version: string; bytes: Uint8Array; text: string; }

/** After `reset`, read the watched entries again. After `error`, the watch has ended. */
export type StoreChange =
  | ({ event: "put" | "remove" | "expire"; key: string } & StoreEntry)
  | { event: "reset"; key: string }
  | { event: "error"; key: string; error: FleetStoreError };

/** A failed call of `FleetStore`. */
export declare class FleetStoreError extends Error {
  /** `unavailable` if nothing was done, `timeout` if the outcome is unknown, or the code of an invalid request. */
  code: string;
  /** Whether the write may have taken effect. If false, it is safe to retry. */
  mayHaveHappened: boolean;
}

/** The fleet store, through any worker that runs the handler `store`. `expires` is in whole seconds. */
export declare class FleetStore {
  /** `callTimeout` is how long a call may take, in ms. The default is 30000. */
  constructor(options: FleetOptions & { callTimeout?: number });
  /** Called when the state of the connection changes. */
  onstate: (state: FleetState) => void;
  /** Reads an entry. Resolves with null if the key does not exist. */
  get(key: string): Promise<StoreEntry | null>;
  /** Resolves with the new version, or null if `ifVersion` did not match. `ifVersion: null` requires that there is no entry. */
  put(key: string, value: string | ArrayBuffer | ArrayBufferView, options?: { ifVersion?: string | null; expires?: number }): Promise<string | null>;
  /** Resolves with false if the key did not exist or `ifVersion` did not match. */
  remove(key: string, options?: { ifVersion?: string }): Promise<boolean>;
  /** Replaces a JSON value without losing concurrent updates. `change` may run several times. It also replaces the expiry. */
  update<T>(key: string, change: (value: T | undefined) => T, options?: { expires?: number }): Promise<T>;
  /** Adds to a counter and resolves with its new value. It also replaces the expiry. */
  add(key: string, amount?: number, options?: { expires?: number }): Promise<number>;
  /** Yields the keys with a prefix, in byte order. */
  list(prefix?: string): AsyncGenerator<string>;
  /** Reports changes across reconnects, starting with `reset`. Returns a function that ends the watch. */
  watch(target: { key: string } | { prefix: string }, listener: (change: StoreChange) => void): () => void;
  /** Closes the connection and ends all watches. */
  close(): void;
}
