// The public types of the client. TypeScriptPrinter has a short form of them, for pages without the npm package.

/** The members of `HubConnection` from `@microsoft/signalr` that the functions below use. */
export interface HubConnectionLike {
  readonly state: string;
  serverTimeoutInMilliseconds?: number;
  start(): Promise<void>;
  invoke?(methodName: string, ...args: any[]): Promise<any>;
  onreconnecting?(callback: (error?: Error) => void): void;
  onreconnected?(callback: () => void): void;
  onclose?(callback: (error?: Error) => void): void;
  stream(methodName: string, ...args: any[]): {
    subscribe(subscriber: { next(item: any): void; error(error: any): void; complete(): void }): { dispose(): void };
  };
}

/**
 * The failure of a stream or a connection. `code` is the server's, or else `refused`, `failed`, `unavailable` or `closed`. Only an exception
 * of your own callback has none. If the server has denied the connection, `statusCode` is 401 or 403, and `code` is `unauthorized` or `forbidden`.
 */
export type LiveError = Error & { code?: string; statusCode?: number };

/**
 * - `live`: the connection and all its streams work.
 * - `reconnecting`: the connection or a stream is being opened, for the first time or after a failure. Or the browser has just gone offline.
 * - `refused`: the server has denied the connection or a stream, or the connection is closed. Waiting alone does not help.
 *
 * The status stays `live` while a room moves or waits for its store. A `follow` that has failed is live again with its next entry,
 * or after 5 seconds without an error.
 */
export type LiveStatus = "live" | "reconnecting" | "refused";

export interface WatchOptions {
  /**
   * Called when the stream fails, your callback throws or rejects, or the server refuses or closes the connection with an error.
   * A lost connection only changes the status. The default writes to the console.
   */
  onError?: (error: LiveError) => void;
}

export interface StreamOptions extends WatchOptions {
  /** Called with the status of this stream and its connection, and again after each change. */
  onStatus?: (status: LiveStatus, error?: LiveError) => void;
}

export interface FollowOptions<TValue = any> extends StreamOptions {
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
  /**
   * An empty object, in which the follower keeps its place. A later follower with the same object continues there. The callbacks must not be async.
   * @internal
   */
  cursor?: object;
}

export interface CommandOptions {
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
export interface CommandError extends Error {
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
export interface OfferedRoom {
  id: string | null;
  calls: object;
}

type PartOf<T, K extends string> = T extends { [key in K]: infer V } ? V : never;
type CallArguments<TInput, TOptions> = {} extends TInput ? [input?: TInput, options?: TOptions] : [input: TInput, options?: TOptions];

export interface CallOptions<TView, TQueries = never> extends CommandOptions {
  /**
   * Returns the view as it will be after the call. The room's watches get that immediately, until the real view has the call or the call fails.
   * The function gets a frozen view, and runs again for each newer one. If it throws, the error is reported, and the call continues without it.
   * While the call has no reply, newer views wait, for 30 seconds at most.
   */
  optimistic?: (view: TView) => TView;
  /** Like `optimistic`, for each watched query of the room that has one of these names, also if it is first watched during the call. */
  optimisticQueries?: {
    [TName in keyof TQueries]?: (result: PartOf<TQueries[TName], "result">, input: PartOf<TQueries[TName], "input">) => PartOf<TQueries[TName], "result">;
  };
}

export interface RoomCalls<TCalls, TView = never, TQueries = never> {
  /**
   * Makes an offered call, and resolves with its reply. It retries like `command`, takes effect once, and rejects with a `CommandError`.
   * The calls to one room take effect in the order in which you make them, and do not wait for other rooms.
   *
   * It resolves when each watch of the room's view and queries has been given its save, and at the latest 10 seconds after the reply.
   * It waits at most 1 second for an async callback that was already running, because that callback may be awaiting the call.
   */
  call<TName extends keyof TCalls & string>(
    name: TName, ...rest: CallArguments<PartOf<TCalls[TName], "input">, CallOptions<TView, TQueries>>): Promise<PartOf<TCalls[TName], "reply">>;
}

/** A value that changes. Both functions are bound, and fit React's `useSyncExternalStore`. */
export interface LiveStore<T> {
  /** Returns the same frozen object until the value changes. The value is up to date while the store has a subscriber. */
  get(): T;
  /** Calls `listener` after a change, or once after several that come quickly. Returns a function that ends the calls. */
  subscribe(listener: () => void): () => void;
}

export interface StatusState {
  status: LiveStatus;
  error: LiveError | undefined;
  /** The number of calls and commands that have no outcome yet. */
  pending: number;
}

export interface ViewState<TView> {
  /** The view with the optimistic changes. It is undefined before the first view, and after the server has refused the watch. */
  view: TView | undefined;
  /** Why the watch has failed, until the next view arrives. A lost connection only changes the status. */
  error: LiveError | undefined;
  /**
   * Whether the view is missing because the server has refused the watch.
   * @internal
   */
  isRefused?: true;
  /**
   * For a query, names its room, its name and the user who has got this state.
   * @internal
   */
  series?: string;
}

export interface RoomView<TView> {
  /** Calls `onView` with the room's newest view, like the function `watch`. The view never goes back. Returns a function that ends the watch. */
  watch(onView: (view: TView) => void, options?: StreamOptions): () => void;
  /** The view as a store, for a framework. A subscriber counts as a watch. All watches of a room share one stream. */
  readonly view: LiveStore<ViewState<TView>>;
}

/** A query with its input. It is watched like the view of a room, and its `view` is its result. */
export interface WatchedQuery<TResult, TInput = unknown> extends RoomView<TResult> {
  /** A frozen copy of the input. */
  readonly input: TInput;
  /**
   * The `series` of a state that arrives now.
   * @internal
   */
  readonly series: LiveStore<string | undefined>;
}

export interface RoomQueries<TQueries> {
  /**
   * Returns the same object for the same name and an equal input, and sends nothing. It throws if JSON cannot hold the input.
   * A connection watches at most 100 queries. A further one gets the error `overloaded`, and begins when another one ends.
   */
  query<TName extends keyof TQueries & string>(
    name: TName, ...input: {} extends PartOf<TQueries[TName], "input"> ? [input?: PartOf<TQueries[TName], "input">] : [input: PartOf<TQueries[TName], "input">]
  ): WatchedQuery<PartOf<TQueries[TName], "result">, PartOf<TQueries[TName], "input">>;
}

export interface HistoryEntry<TEntry> {
  number: number;
  value: TEntry;
}

export interface OlderOptions extends Omit<CommandOptions, "confirmUnload"> {
  /** Returns only entries with a lower number. The default is the newest entries. */
  before?: number;
  /** The largest number of entries, from 1 to 1,000. The default is 50. */
  limit?: number;
}

export interface RoomHistory<TEntry> {
  /** Calls `onEntry` for each entry of the room's history, like the function `follow`. Returns a function that ends it. */
  follow(onEntry: (entry: TEntry, number: number) => void, options?: FollowOptions<TEntry>): () => void;
  /** Reads entries, oldest first, and retries like `call`. Fewer than `limit` mean that there are no older ones. It rejects with a `LiveError`. */
  older(options?: OlderOptions): Promise<HistoryEntry<TEntry>[]>;
}

export interface RoomPresence {
  /** Makes this user present in the room, and calls `onUsers` with the sorted identifiers of all present users. Returns a function that ends it. */
  presence(onUsers: (users: readonly string[]) => void, options?: StreamOptions): () => void;
}

/** One room. It has the members for its view, queries, history and presence only if the server offers those. */
export type RoomRef<TRoom extends OfferedRoom> = RoomCalls<TRoom["calls"], PartOf<TRoom, "view">, PartOf<TRoom, "queries">>
  & (TRoom extends { queries: infer TQueries } ? RoomQueries<TQueries> : {})
  & (TRoom extends { view: infer TView } ? RoomView<TView> : {})
  & (TRoom extends { entry: infer TEntry } ? RoomHistory<TEntry> : {})
  & (TRoom extends { presence: unknown } ? RoomPresence : {});

export interface RoomClient<TRooms extends Record<keyof TRooms, OfferedRoom>> {
  /** Returns the same object for the same room, and sends nothing. Pass no id if the server offers only the user's own room. */
  get<TType extends keyof TRooms & string>(
    type: TType, ...id: TRooms[TType]["id"] extends null ? [] : null extends TRooms[TType]["id"] ? [id?: string] : [id: TRooms[TType]["id"]]
  ): RoomRef<TRooms[TType]>;
  /** The status of the connection and of all its streams. */
  readonly status: LiveStore<StatusState>;
}

export interface ConnectedRooms<TRooms extends Record<keyof TRooms, OfferedRoom>> extends RoomClient<TRooms> {
  /** Microsoft's `HubConnection`, for the methods of your own hub. */
  readonly connection: RoomConnection;
  /** Closes the connection for good, and ends all streams. Calls without a reply reject with the code `closed`. */
  close(): Promise<void>;
}

/** The members of `HubConnection` that a page needs beside its rooms. */
export interface RoomConnection extends HubConnectionLike {
  invoke<T = any>(methodName: string, ...args: any[]): Promise<T>;
  send(methodName: string, ...args: any[]): Promise<void>;
  on(methodName: string, handler: (...args: any[]) => any): void;
  off(methodName: string, handler?: (...args: any[]) => void): void;
  onreconnected(callback: () => void): void;
}

/** The options of SignalR's `withUrl`, such as `accessTokenFactory`, and three more. */
export interface ConnectOptions {
  /** Called when an attempt to connect fails, or the server refuses or closes the connection with an error. The default writes to the console. */
  onError?: (error: LiveError) => void;
  /** The default of `confirmUnload` for the calls and commands of this connection. */
  confirmUnload?: boolean;
  /** The module `@microsoft/signalr`. The default is the installed package or, for live.js, the global `signalR`. */
  signalR?: { HubConnectionBuilder: new () => any };
  accessTokenFactory?: () => string | Promise<string>;
  [option: string]: unknown;
}

/** Any offers, for a page without generated types. */
export type AnyRooms = Record<string, {
  id: string | null;
  calls: Record<string, { input: any; reply: any }>;
  queries: Record<string, { input: any; result: any }>;
  view: any;
  entry: any;
  presence: readonly string[];
}>;
