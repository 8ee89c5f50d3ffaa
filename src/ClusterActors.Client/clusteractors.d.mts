// Generated from src/ClusterActors.Client/typescript of ClusterActors (Apache-2.0). Do not edit.
/** The members of `HubConnection` from `@microsoft/signalr` that the functions below use. */
interface HubConnectionLike {
  readonly state: string;
  serverTimeoutInMilliseconds?: number;
  start(): Promise<void>;
  invoke?(methodName: string, ...args: any[]): Promise<any>;
  onreconnecting?(callback: (error?: Error) => void): void;
  onreconnected?(callback: () => void): void;
  onclose?(callback: (error?: Error) => void): void;
  stream(methodName: string, ...args: any[]): {
    subscribe(subscriber: {
      next(item: any): void;
      error(error: any): void;
      complete(): void;
    }): {
      dispose(): void;
    };
  };
}
/**
 * The failure of a stream or a connection. `code` is the server's, or else `refused`, `failed`, `unavailable` or `closed`. Only an exception
 * of your own callback has none. If the server has denied the connection, `statusCode` is 401 or 403, and `code` is `unauthorized` or `forbidden`.
 */
type LiveError = Error & {
  code?: string;
  statusCode?: number;
};
/**
 * - `live`: the connection and all its streams work.
 * - `reconnecting`: the connection or a stream is being opened, for the first time or after a failure. Or the browser has just gone offline.
 * - `refused`: the server has denied the connection or a stream, or the connection is closed. Waiting alone does not help.
 *
 * The status stays `live` while a room moves or waits for its store. A `follow` that has failed is live again with its next entry,
 * or after 5 seconds without an error.
 */
type LiveStatus = "live" | "reconnecting" | "refused";
interface WatchOptions {
  /**
   * Called when the stream fails, your callback throws or rejects, or the server refuses or closes the connection with an error.
   * A lost connection only changes the status. The default writes to the console.
   */
  onError?: (error: LiveError) => void;
}
interface StreamOptions extends WatchOptions {
  /** Called with the status of this stream and its connection, and again after each change. */
  onStatus?: (status: LiveStatus, error?: LiveError) => void;
}
interface FollowOptions<TValue = any> extends StreamOptions {
  /** The number of the last entry that you already have. The default is 0. */
  after?: number;
  /**
   * Begins with this number of the newest entries, from 1 to 1,000, unless `after` is above 0. The default is all entries.
   * After a reconnect before the first entry, it counts from the newest entry again.
   */
  last?: number;
  /**
   * Called when the room replaces an entry, if the hub method returns the result of `WatchHistoryChangesAsync`. An edit can arrive again
   * after a reconnect, and can name an entry from before your first one.
   */
  onReplaced?: (value: TValue, number: number) => void;
  /** Called when the room erases an entry, in the same way as `onReplaced`. */
  onErased?: (number: number) => void;
  /**
   * Called when the next entries are no longer stored. The entries continue at `first` or later. If you have already seen that number,
   * another history begins, as after a deletion or a change of the login, so clear what you show. Without this callback, `onError` is called.
   * The entries then continue after a deletion. Those of another room are withheld, and the status becomes `refused`.
   */
  onTrimmed?: (first: number) => void;
}
interface CommandOptions {
  /** When to give up, in ms. The default is 2 minutes. Keep it below half of the server's `RoomOptions.KeyLifetime`. */
  timeout?: number;
  /**
   * Stops waiting and repeating, and rejects with the signal's reason, which gets the property `mayHaveHappened`.
   * Commands that share a signal share its reason, whose `mayHaveHappened` is true if it is for any of them.
   */
  signal?: AbortSignal;
  /**
   * Whether the browser asks the user before leaving the page while this command has no outcome, because that would drop it.
   * The default is true, or the option of `connectRooms`.
   */
  confirmUnload?: boolean;
}
/**
 * Why a command has rejected. The `message` of a refusal is its reason.
 *
 * A `HubException` has a code if its message ends with one in parentheses. SignalR's own refusals have none. A refusal sets
 * `mayHaveHappened` after a move of the room, or after another call that may have saved. To refuse in a hub that has queued
 * no work, throw a `RoomException` with `RoomError.Refused`.
 */
interface CommandError extends Error {
  /**
   * The code of the refusal. If that has none, a room's `call` sets `refused`. Without a result, it is `outcome-unknown`, or `failed` or
   * `unavailable` if nothing has changed. After `close()`, it is `closed`.
   */
  code?: string;
  /**
   * Whether the command may have taken effect. It is false only if it is proven that nothing has changed. Each attempt that was sent
   * needs that proof. A lost reply and a hub's own exception never give it.
   */
  mayHaveHappened: boolean;
}
/** What a server offers of one room type. `MapRoomHub` generates these as the members of `Rooms`. */
interface OfferedRoom {
  id: string | null;
  calls: object;
}
type PartOf<T, K extends string> = T extends { [key in K]: infer V; } ? V : never;
type CallArguments<TInput, TOptions> = {} extends TInput ? [input?: TInput, options?: TOptions] : [input: TInput, options?: TOptions];
interface CallOptions<TView, TQueries = never> extends CommandOptions {
  /**
   * Returns the view as it will be after the call. The room's watches get that immediately, until the real view has the call or the call fails.
   * The function gets a frozen view, and runs again for each newer one. If it throws, the error is reported, and the call continues without it.
   * While the call has no reply, newer views wait, for 30 seconds at most.
   */
  optimistic?: (view: TView) => TView;
  /** Like `optimistic`, for each watched query of the room that has one of these names, also if it is first watched during the call. */
  optimisticQueries?: { [TName in keyof TQueries]?: (result: PartOf<TQueries[TName], "result">, input: PartOf<TQueries[TName], "input">) => PartOf<TQueries[TName], "result">; };
}
interface RoomCalls<TCalls, TView = never, TQueries = never> {
  /**
   * Makes an offered call, and resolves with its reply. It retries like `command`, takes effect once, and rejects with a `CommandError`.
   * The calls to one room take effect in the order in which you make them, and do not wait for other rooms.
   *
   * It resolves when each watch of the room's view and queries has been given its save, and at the latest 10 seconds after the reply.
   * It waits at most 1 second for an async callback that was already running, because that callback may be awaiting the call.
   */
  call<TName extends keyof TCalls & string>(name: TName, ...rest: CallArguments<PartOf<TCalls[TName], "input">, CallOptions<TView, TQueries>>): Promise<PartOf<TCalls[TName], "reply">>;
}
/** A value that changes. Both functions are bound, and fit React's `useSyncExternalStore`. */
interface LiveStore<T> {
  /** Returns the same frozen object until the value changes. The value is up to date while the store has a subscriber. */
  get(): T;
  /** Calls `listener` after a change, or once after several that come quickly. Returns a function that ends the calls. */
  subscribe(listener: () => void): () => void;
}
interface StatusState {
  status: LiveStatus;
  error: LiveError | undefined;
  /** The number of calls and commands that have no outcome yet. */
  pending: number;
}
interface ViewState<TView> {
  /** The view with the optimistic changes. It is undefined before the first view, and after the server has refused the watch. */
  view: TView | undefined;
  /** Why the watch has failed, until the next view arrives. A lost connection only changes the status. */
  error: LiveError | undefined;
}
interface RoomView<TView> {
  /** Calls `onView` with the room's newest view, like the function `watch`. The view never goes back. Returns a function that ends the watch. */
  watch(onView: (view: TView) => void, options?: StreamOptions): () => void;
  /** The view as a store, for a framework. A subscriber counts as a watch. All watches of a room share one stream. */
  readonly view: LiveStore<ViewState<TView>>;
}
/** A query with its input. It is watched like the view of a room, and its `view` is its result. */
interface WatchedQuery<TResult, TInput = unknown> extends RoomView<TResult> {
  /** A frozen copy of the input. */
  readonly input: TInput;
}
interface RoomQueries<TQueries> {
  /**
   * Returns the same object for the same name and an equal input, and sends nothing. It throws if JSON cannot hold the input.
   * A connection watches at most 100 queries. A further one gets the error `overloaded`, and begins when another one ends.
   */
  query<TName extends keyof TQueries & string>(name: TName, ...input: {} extends PartOf<TQueries[TName], "input"> ? [input?: PartOf<TQueries[TName], "input">] : [input: PartOf<TQueries[TName], "input">]): WatchedQuery<PartOf<TQueries[TName], "result">, PartOf<TQueries[TName], "input">>;
}
interface HistoryEntry<TEntry> {
  number: number;
  value: TEntry;
}
interface OlderOptions extends Omit<CommandOptions, "confirmUnload"> {
  /** Returns only entries with a lower number. The default is the newest entries. */
  before?: number;
  /** The largest number of entries, from 1 to 1,000. The default is 50. */
  limit?: number;
}
interface RoomHistory<TEntry> {
  /** Calls `onEntry` for each entry of the room's history, like the function `follow`. Returns a function that ends it. */
  follow(onEntry: (entry: TEntry, number: number) => void, options?: FollowOptions<TEntry>): () => void;
  /** Reads entries, oldest first, and retries like `call`. Fewer than `limit` mean that there are no older ones. It rejects with a `LiveError`. */
  older(options?: OlderOptions): Promise<HistoryEntry<TEntry>[]>;
}
interface RoomPresence {
  /** Makes this user present in the room, and calls `onUsers` with the sorted identifiers of all present users. Returns a function that ends it. */
  presence(onUsers: (users: readonly string[]) => void, options?: StreamOptions): () => void;
}
/** One room. It has the members for its view, queries, history and presence only if the server offers those. */
type RoomRef<TRoom extends OfferedRoom> = RoomCalls<TRoom["calls"], PartOf<TRoom, "view">, PartOf<TRoom, "queries">> & (TRoom extends {
  queries: infer TQueries;
} ? RoomQueries<TQueries> : {}) & (TRoom extends {
  view: infer TView;
} ? RoomView<TView> : {}) & (TRoom extends {
  entry: infer TEntry;
} ? RoomHistory<TEntry> : {}) & (TRoom extends {
  presence: unknown;
} ? RoomPresence : {});
interface RoomClient<TRooms extends Record<keyof TRooms, OfferedRoom>> {
  /** Returns the same object for the same room, and sends nothing. Pass no id if the server offers only the user's own room. */
  get<TType extends keyof TRooms & string>(type: TType, ...id: TRooms[TType]["id"] extends null ? [] : null extends TRooms[TType]["id"] ? [id?: string] : [id: TRooms[TType]["id"]]): RoomRef<TRooms[TType]>;
  /** The status of the connection and of all its streams. */
  readonly status: LiveStore<StatusState>;
}
interface ConnectedRooms<TRooms extends Record<keyof TRooms, OfferedRoom>> extends RoomClient<TRooms> {
  /** Microsoft's `HubConnection`, for the methods of your own hub. */
  readonly connection: RoomConnection;
  /** Closes the connection for good, and ends all streams. Calls without a reply reject with the code `closed`. */
  close(): Promise<void>;
}
/** The members of `HubConnection` that a page needs beside its rooms. */
interface RoomConnection extends HubConnectionLike {
  invoke<T = any>(methodName: string, ...args: any[]): Promise<T>;
  send(methodName: string, ...args: any[]): Promise<void>;
  on(methodName: string, handler: (...args: any[]) => any): void;
  off(methodName: string, handler?: (...args: any[]) => void): void;
  onreconnected(callback: () => void): void;
}
/** The options of SignalR's `withUrl`, such as `accessTokenFactory`, and three more. */
interface ConnectOptions {
  /** Called when an attempt to connect fails, or the server refuses or closes the connection with an error. The default writes to the console. */
  onError?: (error: LiveError) => void;
  /** The default of `confirmUnload` for the calls and commands of this connection. */
  confirmUnload?: boolean;
  /** The module `@microsoft/signalr`. The default is the installed package or, for live.js, the global `signalR`. */
  signalR?: {
    HubConnectionBuilder: new () => any;
  };
  accessTokenFactory?: () => string | Promise<string>;
  [option: string]: unknown;
}
/** Any offers, for a page without generated types. */
type AnyRooms = Record<string, {
  id: string | null;
  calls: Record<string, {
    input: any;
    reply: any;
  }>;
  queries: Record<string, {
    input: any;
    result: any;
  }>;
  view: any;
  entry: any;
  presence: readonly string[];
}>;
/**
 * Connects to a hub that the server maps with `MapRoomHub`, and returns its rooms immediately. Calls and streams wait for the connection.
 * It has the time limits of `withConnectTimeout`, and retries until you call `close()`, also after a denial. Only a hub that refuses
 * the client ends the attempts. Pass the type `Rooms` of the generated file, so that the compiler checks each name, input, reply, view and entry.
 *
 * In a browser, calls renew a sliding cookie with an occasional request to the hub. Outside a page, as in server rendering, a relative `url`
 * connects to nothing, and each call and stream fails with the code `closed`.
 */
export declare function connectRooms<TRooms extends Record<keyof TRooms, OfferedRoom> = AnyRooms>(url: string, options?: ConnectOptions): ConnectedRooms<TRooms>;
/**
 * Like `connectRooms`, for a connection that you build and start yourself. You can call this before `start()`.
 * On an instance that is older than the page, the rooms wait until the connection reaches another one.
 */
export declare function roomsOf<TRooms extends Record<keyof TRooms, OfferedRoom> = AnyRooms>(connection: HubConnectionLike): RoomClient<TRooms>;
/**
 * Calls `onView` with the newest view of a room, through any reconnect. The hub method returns the result of `WatchChangesAsync`.
 * Views are frozen, and share their unchanged parts. You can call this before `start()`. A failed stream is opened again.
 * If `onView` is slow, or its promise is pending, the views in between are skipped. Returns a function that ends the watch.
 */
export declare function watch<TView = any>(connection: HubConnectionLike, method: string, args: readonly unknown[], onView: (view: TView) => void, options?: StreamOptions): () => void;
/**
 * Calls `onValue` for each entry of a room's history, once and in order, through any reconnect. The hub method gets the number of
 * the last entry after `args`, and returns the result of `WatchHistoryAsync`. You can call this before `start()`. A failed stream is
 * opened again. The callbacks run one at a time, and a promise that one returns delays the next. Returns a function that ends it.
 */
export declare function follow<TValue = any>(connection: HubConnectionLike, method: string, args: readonly unknown[], onValue: (value: TValue, number: number) => void, options?: FollowOptions<TValue>): () => void;
/**
 * Invokes a hub method with a key after `args`, and repeats it with that key until it has a result. The hub method passes the key to
 * `CallOnceAsync`, so the command takes effect once. It waits for the connection. The commands of a connection are sent in order, and
 * repeated in order. It rejects with a `CommandError` as soon as it is refused, and after `timeout` if it has no result.
 * If the connection's user changes meanwhile, it rejects with the code `user-changed`.
 *
 * It gives up early after four attempts on which the hub throws or closes the connection. `MaximumParallelInvocationsPerClient`
 * above 1 can reorder commands. A guest who is named by the connection id is another user after each reconnect. Commands that
 * are given before the server has named the user can pass to the next connection's user.
 */
export declare function command<TResult = any>(connection: HubConnectionLike, method: string, args?: readonly unknown[], options?: CommandOptions): Promise<TResult>;
/**
 * Calls `onStatus` with the status of a connection and of all its watches and follows, and again after each change.
 * `error` is the reason, if one is known. Returns a function that ends the calls.
 */
export declare function watchStatus(connection: HubConnectionLike, onStatus: (status: LiveStatus, error?: LiveError) => void, options?: WatchOptions): () => void;
/** A policy for `withAutomaticReconnect` that never gives up. Each delay is random, and at most 5 seconds. */
export declare const retryForever: {
  nextRetryDelayInMilliseconds(retry: {
    readonly previousRetryCount: number;
  }): number;
};
/**
 * Calls `start()` until it succeeds, with the delays of `retryForever`. Each failure goes to `onError`, or else to the console.
 * Rejects before the next attempt if `signal` is aborted. If the negotiation gets the status 401 or 403, it rejects with an error
 * that has this `statusCode`. After the start, `onError` also receives the errors with which the server refuses or closes the connection.
 * A hub that refuses the client ends the attempts, and the status is then `refused`. Calling `stop()` between two attempts does not end them.
 */
export declare function startWithRetry(connection: HubConnectionLike, options?: {
  onError?: (error: Error) => void;
  signal?: AbortSignal;
}): Promise<void>;
/**
 * Adds time limits to the options of `withUrl`, so that an attempt to connect does not wait at a frozen server. A request gets 10 seconds.
 * So does `accessTokenFactory`, and the option `timeout` changes both. A transport gets 5 seconds to open, and twice as long after each timeout.
 * In Node.js, pass `{ WebSocket: require("ws") }`.
 */
export declare function withConnectTimeout<TOptions extends object = {}>(options?: TOptions): TOptions & {
  timeout: number;
};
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
export interface StoreEntry {
  version: string;
  bytes: Uint8Array;
  text: string;
}
/** After `reset`, read the watched entries again. After `error`, the watch has ended. */
export type StoreChange = ({
  event: "put" | "remove" | "expire";
  key: string;
} & StoreEntry) | {
  event: "reset";
  key: string;
} | {
  event: "error";
  key: string;
  error: FleetStoreError;
};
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
  constructor(options: FleetOptions & {
    callTimeout?: number;
  });
  /** Called when the state of the connection changes. */
  onstate: (state: FleetState) => void;
  /** Reads an entry. Resolves with null if the key does not exist. */
  get(key: string): Promise<StoreEntry | null>;
  /** Resolves with the new version, or null if `ifVersion` did not match. `ifVersion: null` requires that there is no entry. */
  put(key: string, value: string | ArrayBuffer | ArrayBufferView, options?: {
    ifVersion?: string | null;
    expires?: number;
  }): Promise<string | null>;
  /** Resolves with false if the key did not exist or `ifVersion` did not match. */
  remove(key: string, options?: {
    ifVersion?: string;
  }): Promise<boolean>;
  /** Replaces a JSON value without losing concurrent updates. `change` may run several times. It also replaces the expiry. */
  update<T>(key: string, change: (value: T | undefined) => T, options?: {
    expires?: number;
  }): Promise<T>;
  /** Adds to a counter and resolves with its new value. It also replaces the expiry. */
  add(key: string, amount?: number, options?: {
    expires?: number;
  }): Promise<number>;
  /** Yields the keys with a prefix, in byte order. */
  list(prefix?: string): AsyncGenerator<string>;
  /** Reports changes across reconnects, starting with `reset`. Returns a function that ends the watch. */
  watch(target: {
    key: string;
  } | {
    prefix: string;
  }, listener: (change: StoreChange) => void): () => void;
  /** Closes the connection and ends all watches. */
  close(): void;
}
export { type AnyRooms, type CallOptions, type CommandError, type CommandOptions, type ConnectOptions, type ConnectedRooms, FleetClient as default, type FollowOptions, type HistoryEntry, type HubConnectionLike, type LiveError, type LiveStatus, type LiveStore, type OfferedRoom, type OlderOptions, type RoomCalls, type RoomClient, type RoomConnection, type RoomHistory, type RoomPresence, type RoomQueries, type RoomRef, type RoomView, type StatusState, type StreamOptions, type ViewState, type WatchOptions, type WatchedQuery };
