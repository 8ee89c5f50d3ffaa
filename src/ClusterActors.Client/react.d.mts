// Generated from src/ClusterActors.Client/typescript of ClusterActors (Apache-2.0). Do not edit.
import { HistoryEntry, LiveError, LiveStore, RoomHistory, RoomPresence, RoomView, StatusState, ViewState, WatchedQuery } from "./clusteractors.mjs";
interface HistoryState<TEntry> {
  /** The entries, oldest first, with their edits applied. It is empty while the room refuses the user. */
  entries: readonly HistoryEntry<TEntry>[];
  /** False once it is known that no entry comes before these. */
  hasOlder: boolean;
  /** Puts the previous `last` entries before these. While that request is in flight, it returns the same promise. It rejects like `older`. */
  loadOlder: () => Promise<void>;
  /** Why no new entries arrive. A lost connection is no error. */
  error: LiveError | undefined;
}
export interface QueryState<TResult> extends ViewState<TResult> {
  /** Whether `view` is the result for an earlier input. */
  isPrevious: boolean;
}
/**
 * Returns the newest result of a query as `view`, with the rules of a room's view. After a change of the input, `view` is undefined
 * until the new result arrives. With `keepPrevious`, it is the last result of the same query name and room meanwhile.
 * An error and a change of the user end that.
 */
export declare function useView<TResult>(query: WatchedQuery<TResult>, options?: {
  keepPrevious?: boolean;
}): QueryState<TResult>;
/**
 * Returns the newest view of a room, with the page's optimistic changes. `view` is undefined until the first one has arrived.
 * It is undefined again while the room refuses the user, and `error` is then the refusal. Any other failure leaves the last view.
 * If rendering is slow, the views in between are skipped.
 */
export declare function useView<TView>(room: RoomView<TView>): ViewState<TView>;
/**
 * Returns the newest `last` entries of a room's history, and adds each later one. `last` is from 1 to 1,000, and 50 by default.
 * The entries begin again after a deletion, and if trimming has removed some that the page has missed.
 */
export declare function useHistory<TEntry>(room: RoomHistory<TEntry>, options?: {
  last?: number;
}): HistoryState<TEntry>;
/**
 * Makes the user present in a room while the component is mounted, and returns the identifiers of all present users.
 * The list is empty at first, and while the room refuses the user. Failures go to the console.
 */
export declare function usePresence(room: RoomPresence): readonly string[];
/** Returns the status of the connection and of all its streams, and the number of pending calls. Pass the result of `connectRooms` or `roomsOf`. */
export declare function useStatus(rooms: {
  readonly status: LiveStore<StatusState>;
}): StatusState;
export type { HistoryState };
