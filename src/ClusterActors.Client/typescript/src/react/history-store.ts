import type { HistoryEntry, LiveError, LiveStore, RoomHistory } from "../types.ts";
import { EntryList } from "./entry-list.ts";
import { rememberLast } from "./last-value.ts";
import { createStreamStore, isRefusal, none } from "./stream-store.ts";

export interface HistoryState<TEntry> {
  /** The entries, oldest first, with their edits applied. It is empty while the room refuses the user. */
  entries: readonly HistoryEntry<TEntry>[];
  /** False once it is known that no entry comes before these. */
  hasOlder: boolean;
  /** Puts the previous `last` entries before these. While that request is in flight, it returns the same promise. It rejects like `older`. */
  loadOlder: () => Promise<void>;
  /** Why no new entries arrive. A lost connection is no error. */
  error: LiveError | undefined;
}

/** Returns the store of one component, and its first value. When a hidden component subscribes again, the list continues as after a reconnect. */
export function createHistoryStore<TEntry>(room: RoomHistory<TEntry>, last: number): [LiveStore<HistoryState<TEntry>>, HistoryState<TEntry>] {
  // The list is replaced when the entries begin again, so that a late page of older ones cannot reach the new list.
  let list = new EntryList<TEntry>();
  let cursor = {};
  let show = () => {};

  function loadOlder(): Promise<void> {
    const own = list;
    if (!own.hasOlder) return Promise.resolve();
    own.loading ??= room.older({ before: own.oldest, limit: last })
      .then(page => {
        own.prepend(page, page.length < last);
        if (own === list) show();
      })
      .finally(() => own.endLoading());
    return own.loading;
  }

  const initial: HistoryState<TEntry> = { entries: none, hasOlder: false, loadOlder, error: undefined };
  const store = createStreamStore(initial, set => {
    // A refusal only hides the list, because the follow continues after its last entry when the user is admitted again.
    let error: LiveError | undefined;
    let isRefused = false;
    show = () => set(isRefused ? { ...initial, error } : { entries: list.entries, hasOlder: list.hasOlder, loadOlder, error });
    const showing = <TArguments extends unknown[]>(change: (...args: TArguments) => void) => (...args: TArguments) => {
      change(...args);
      show();
    };

    const stop = room.follow(showing((value, number) => list.append({ number, value })), {
      last,
      cursor,
      onReplaced: showing((value, number) => list.edit(number, { number, value })),
      onErased: showing(number => list.edit(number, undefined)),
      onTrimmed: showing(() => { list = new EntryList(); }),
      onStatus: showing((status, reason) => {
        if (status === "live") [error, isRefused] = [undefined, false];
        else if (isRefusal(status, reason)) [error, isRefused] = [reason, true];
      }),

      // The result has the error, so the console does not get it.
      onError: showing(failure => { error = isRefused ? error : failure; }),
    });
    return () => {
      stop();

      // The next follow is live until it is refused, and must not show the hidden entries meanwhile.
      if (isRefused) [list, cursor] = [new EntryList(), {}];
    };
  });
  return [rememberLast(store, initial, (next, shown) => next === initial ? shown : next), initial];
}
