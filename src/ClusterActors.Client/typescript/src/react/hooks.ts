// The entry of "clusteractors/react".
import { useEffect, useMemo, useRef, useSyncExternalStore } from "react";
import type { LiveStore, RoomHistory, RoomPresence, RoomView, StatusState, ViewState, WatchedQuery } from "../types.ts";
import { createHistoryStore, type HistoryState } from "./history-store.ts";
import { rememberLast } from "./last-value.ts";
import { presenceStoreOf, unknownUsers } from "./presence-store.ts";

export type { HistoryState };

export interface QueryState<TResult> extends ViewState<TResult> {
  /** Whether `view` is the result for an earlier input. */
  isPrevious: boolean;
}

const noView: ViewState<never> = Object.freeze({ view: undefined, error: undefined });
const noSeries: LiveStore<undefined> = { get: () => undefined, subscribe: () => () => {} };
const connecting: StatusState = Object.freeze({ status: "reconnecting", error: undefined, pending: 0 });

/** A server renders the initial value. So does the hydration, which must match it although data may have arrived meanwhile. */
const useStore = <T>({ subscribe, get }: LiveStore<T>, initial: T): T => useSyncExternalStore(subscribe, get, () => initial);

/** Only a newer view or a refusal takes a view away. */
function mergeViews<TView>(next: ViewState<TView>, shown: ViewState<TView>): ViewState<TView> {
  if (next.view !== undefined || next.isRefused) return next;
  return next.error ? Object.freeze({ ...next, view: next.series === shown.series ? shown.view : undefined }) : shown;
}

/**
 * Returns the newest result of a query as `view`, with the rules of a room's view. After a change of the input, `view` is undefined
 * until the new result arrives. With `keepPrevious`, it is the last result of the same query name and room meanwhile.
 * An error and a change of the user end that.
 */
export function useView<TResult>(query: WatchedQuery<TResult>, options?: { keepPrevious?: boolean }): QueryState<TResult>;
/**
 * Returns the newest view of a room, with the page's optimistic changes. `view` is undefined until the first one has arrived.
 * It is undefined again while the room refuses the user, and `error` is then the refusal. Any other failure leaves the last view.
 * If rendering is slow, the views in between are skipped.
 */
export function useView<TView>(room: RoomView<TView>): ViewState<TView>;
export function useView<TView>(source: RoomView<TView> & Partial<WatchedQuery<TView>>, { keepPrevious = false } = {}): ViewState<TView> {
  const store = useMemo(() => rememberLast(source.view, noView, mergeViews), [source.view]);
  const series = useStore(source.series ?? noSeries, undefined);
  const newest = useStore(store, noView);
  const hasAnswer = newest !== noView && newest.series === series;

  // It is a store and not a state, so that a refusal counts although the component has not rendered it.
  const answered = useRef<typeof store>(undefined);
  useEffect(() => {
    if (hasAnswer) answered.current = store;
  }, [hasAnswer, store]);

  const previous = keepPrevious && !hasAnswer ? answered.current?.get() : undefined;
  const isPrevious = previous?.view !== undefined && previous.series === series;
  const view = isPrevious ? previous.view : hasAnswer ? newest.view : undefined;
  const error = hasAnswer ? newest.error : undefined;
  const ofQuery = useMemo((): QueryState<TView> => Object.freeze({ view, error, isPrevious }), [view, error, isPrevious]);
  return source.series ? ofQuery : newest;
}

/**
 * Returns the newest `last` entries of a room's history, and adds each later one. `last` is from 1 to 1,000, and 50 by default.
 * The entries begin again after a deletion, and if trimming has removed some that the page has missed.
 */
export function useHistory<TEntry>(room: RoomHistory<TEntry>, options: { last?: number } = {}): HistoryState<TEntry> {
  const { last = 50 } = options;

  // Each component pages by itself, so it has a store of its own.
  return useStore(...useMemo(() => createHistoryStore(room, last), [room, last]));
}

/**
 * Makes the user present in a room while the component is mounted, and returns the identifiers of all present users.
 * The list is empty at first, and while the room refuses the user. Failures go to the console.
 */
export function usePresence(room: RoomPresence): readonly string[] {
  const store = useMemo(() => rememberLast(presenceStoreOf(room), unknownUsers, (next, shown) => next === unknownUsers ? shown : next), [room]);
  return useStore(store, unknownUsers);
}

/** Returns the status of the connection and of all its streams, and the number of pending calls. Pass the result of `connectRooms` or `roomsOf`. */
export function useStatus(rooms: { readonly status: LiveStore<StatusState> }): StatusState {
  return useStore(rooms.status, connecting);
}
