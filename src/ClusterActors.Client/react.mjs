// The hooks of "clusteractors/react". react.d.mts documents them.
import { useMemo, useSyncExternalStore } from "react";

const useStore = ({ subscribe, get }) => useSyncExternalStore(subscribe, get, get);

export const useView = room => useStore(room.view);

export const useStatus = rooms => useStore(rooms.status);

const presenceStores = new WeakMap();

export function usePresence(room) {
  if (!presenceStores.has(room)) presenceStores.set(room, createPresenceStore(room));
  return useStore(presenceStores.get(room));
}

// Each component pages by itself, so it has a store of its own.
export function useHistory(room, { last = 50 } = {}) {
  return useStore(useMemo(() => createHistoryStore(room, last), [room, last]));
}

// Holds the value of a stream, which runs while the store has listeners. open(set) starts it, and returns the function that stops it.
function createStore(initial, open) {
  const listeners = new Set();
  let value = initial, stop;

  function set(next) {
    value = next;
    for (const listener of listeners) listener();
  }

  // Strict mode unsubscribes and subscribes again, and so does a component that replaces another. The stream outlives that.
  function stopIfUnused() {
    if (listeners.size > 0 || !stop) return;
    stop();
    [value, stop] = [initial, undefined];
  }

  return {
    get: () => value,
    subscribe(listener) {
      stop ??= open(set);
      listeners.add(listener);
      return () => {
        listeners.delete(listener);
        queueMicrotask(stopIfUnused);
      };
    },
  };
}

const none = Object.freeze([]);

// A denied connection leaves the data of a page, as it leaves the view.
const isRefusal = (status, error) => status === "refused" && error?.statusCode === undefined;

const createPresenceStore = room => createStore(none, set => room.presence(set, { onStatus: (status, error) => isRefusal(status, error) && set(none) }));

function createHistoryStore(room, last) {
  // The list is replaced when the entries begin again, so that a late page of older ones cannot reach the new list.
  let list, show;

  function loadOlder() {
    const own = list;
    if (!own?.hasOlder) return Promise.resolve();
    own.loading ??= room.older({ before: own.oldest, limit: last })
      .then(page => {
        own.prepend(page, page.length < last);
        if (own === list) show();
      })
      .finally(() => own.endLoading());
    return own.loading;
  }

  const initial = { entries: none, hasOlder: false, loadOlder, error: undefined };
  return createStore(initial, set => {
    // A refusal only hides the list, because the follow continues after its last entry when the user is admitted again.
    let error, isRefused = false;
    list = new EntryList();
    show = () => set(isRefused ? { ...initial, error } : { entries: list.entries, hasOlder: list.hasOlder, loadOlder, error });
    const showing = change => (...args) => {
      change(...args);
      show();
    };

    const stop = room.follow(showing((value, number) => list.append({ number, value })), {
      last,
      onReplaced: showing((value, number) => list.edit(number, { number, value })),
      onErased: showing(number => list.edit(number, undefined)),
      onTrimmed: showing(() => list = new EntryList()),
      onStatus: showing((status, reason) => {
        if (status === "live") [error, isRefused] = [undefined, false];
        else if (isRefusal(status, reason)) [error, isRefused] = [reason, true];
      }),

      // The result has the error, so the console does not get it.
      onError: showing(failure => error = isRefused ? error : failure),
    });
    return () => {
      list = undefined;
      stop();
    };
  });
}

// The entries that a component shows, oldest first.
class EntryList {
  entries = none;

  // The lowest number that has been shown, and the promise of the entries before it.
  oldest;
  loading;

  #hasBegun = false;
  #isComplete = false;

  // The page that is loading may have been read before these edits.
  #edits = new Map();

  // If the newest entries are all erased, only an edit shows that the history has any.
  get hasOlder() {
    return this.#hasBegun && !this.#isComplete && this.oldest !== 1;
  }

  append(entry) {
    if (entry.number <= this.entries.at(-1)?.number) return;
    this.#hasBegun = true;
    this.oldest ??= entry.number;
    this.entries = [...this.entries, entry];
  }

  // An erasure has no replacement.
  edit(number, replacement) {
    this.#hasBegun = true;
    if (this.loading) this.#edits.set(number, replacement);
    const index = this.entries.findLastIndex(entry => entry.number === number);
    if (index >= 0) this.entries = this.entries.flatMap((entry, at) => at === index ? replacement ?? [] : entry);
  }

  prepend(page, isLast) {
    const older = page.filter(({ number }) => number < (this.oldest ?? Infinity));
    this.oldest = older[0]?.number ?? this.oldest;
    this.#isComplete = isLast;
    this.entries = [...older.flatMap(entry => this.#edits.has(entry.number) ? this.#edits.get(entry.number) ?? [] : entry), ...this.entries];
  }

  endLoading() {
    this.loading = undefined;
    this.#edits.clear();
  }
}
