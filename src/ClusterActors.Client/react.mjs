// Generated from src/ClusterActors.Client/typescript of ClusterActors (Apache-2.0). Do not edit.
import { useMemo, useSyncExternalStore } from "react";
// src/react/stream-store.ts
const none = Object.freeze([]);
const isRefusal = (status, error) => status === "refused" && error?.statusCode === void 0;
function createStreamStore(initial, open) {
	const listeners = new Set();
	let value = initial;
	let stop;
	function set(next) {
		value = next;
		for (const listener of listeners) listener();
	}
	function stopIfUnused() {
		if (listeners.size > 0 || !stop) return;
		stop();
		[value, stop] = [initial, void 0];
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
		}
	};
}
// src/react/entry-list.ts
var EntryList = class {
	entries = none;
	oldest;
	loading;
	#hasBegun = false;
	#isComplete = false;
	#edits = new Map();
	get hasOlder() {
		return this.#hasBegun && !this.#isComplete && this.oldest !== 1;
	}
	append(entry) {
		if (entry.number <= (this.entries.at(-1)?.number ?? 0)) return;
		this.#hasBegun = true;
		this.oldest ??= entry.number;
		this.entries = [...this.entries, entry];
	}
	edit(number, replacement) {
		this.#hasBegun = true;
		if (this.loading) this.#edits.set(number, replacement);
		const index = this.entries.findLastIndex((entry) => entry.number === number);
		if (index >= 0) this.entries = this.entries.flatMap((entry, at) => at === index ? replacement ?? [] : entry);
	}
	prepend(page, isLast) {
		const older = page.filter(({ number }) => number < (this.oldest ?? 1e400));
		this.oldest = older[0]?.number ?? this.oldest;
		this.#isComplete = isLast;
		this.entries = [...older.flatMap((entry) => this.#edits.has(entry.number) ? this.#edits.get(entry.number) ?? [] : entry), ...this.entries];
	}
	endLoading() {
		this.loading = void 0;
		this.#edits.clear();
	}
};
// src/react/history-store.ts
function createHistoryStore(room, last) {
	let list = new EntryList();
	let show = () => {};
	function loadOlder() {
		const own = list;
		if (!own.hasOlder) return Promise.resolve();
		own.loading ??= room.older({
			before: own.oldest,
			limit: last
		}).then((page) => {
			own.prepend(page, page.length < last);
			if (own === list) show();
		}).finally(() => own.endLoading());
		return own.loading;
	}
	const initial = {
		entries: none,
		hasOlder: false,
		loadOlder,
		error: void 0
	};
	return createStreamStore(initial, (set) => {
		let error;
		let isRefused = false;
		show = () => set(isRefused ? {
			...initial,
			error
		} : {
			entries: list.entries,
			hasOlder: list.hasOlder,
			loadOlder,
			error
		});
		const showing = (change) => (...args) => {
			change(...args);
			show();
		};
		const stop = room.follow(showing((value, number) => list.append({
			number,
			value
		})), {
			last,
			onReplaced: showing((value, number) => list.edit(number, {
				number,
				value
			})),
			onErased: showing((number) => list.edit(number, void 0)),
			onTrimmed: showing(() => {
				list = new EntryList();
			}),
			onStatus: showing((status, reason) => {
				if (status === "live") [error, isRefused] = [void 0, false];
				else if (isRefusal(status, reason)) [error, isRefused] = [reason, true];
			}),
			onError: showing((failure) => {
				error = isRefused ? error : failure;
			})
		});
		return () => {
			list = new EntryList();
			stop();
		};
	});
}
// src/react/presence-store.ts
const stores = new WeakMap();
function presenceStoreOf(room) {
	if (!stores.has(room)) stores.set(room, createStreamStore(none, (set) => room.presence(set, { onStatus: (status, error) => isRefusal(status, error) && set(none) })));
	return stores.get(room);
}
// src/react/hooks.ts
const useStore = ({ subscribe, get }) => useSyncExternalStore(subscribe, get, get);
function useView(room) {
	return useStore(room.view);
}
function useHistory(room, options = {}) {
	const { last = 50 } = options;
	return useStore(useMemo(() => createHistoryStore(room, last), [room, last]));
}
function usePresence(room) {
	return useStore(presenceStoreOf(room));
}
function useStatus(rooms) {
	return useStore(rooms.status);
}
export { useHistory, usePresence, useStatus, useView };
