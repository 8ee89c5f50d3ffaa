// The entry of "clusteractors/react".
import { useMemo, useSyncExternalStore } from "react";
import type { LiveStore, RoomHistory, RoomPresence, RoomView, StatusState, ViewState } from "../types.ts";
import { createHistoryStore, type HistoryState } from "./history-store.ts";
import { rememberLast } from "./last-value.ts";
import { presenceStoreOf, unknownUsers } from "./presence-store.ts";

export type { HistoryState };

const noView: ViewState<never> = Object.freeze({ view: undefined, error: undefined });
const connecting: StatusState = Object.freeze({ status: "reconnecting", error: undefined, pending: 0 });

/** A server renders the initial value. So does the hydration, which must match it although data may have arrived meanwhile. */
const useStore = <T>({ subscribe, get }: LiveStore<T>, initial: T): T => useSyncExternalStore(subscribe, get, () => initial);

/** Only a newer view or a refusal takes a view away. */
function mergeViews<TView>(next: ViewState<TView>, shown: ViewState<TView>): ViewState<TView> {
  if (next.view !== undefined || next.isRefused) return next;
  return next.error ? Object.freeze({ view: shown.view, error: next.error }) : shown;
}

/**
 * Returns the newest view of a room, with the page's optimistic changes. `view` is undefined until the first one has arrived.
 * It is undefined again while the room refuses the user, and `error` is then the refusal. Any other failure leaves the last view.
 * If rendering is slow, the views in between are skipped.
 */
export function useView<TView>(room: RoomView<TView>): ViewState<TView> {
  return useStore(useMemo(() => rememberLast(room.view, noView, mergeViews), [room.view]), noView);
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
