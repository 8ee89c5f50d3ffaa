// Generated from src/ClusterActors.Client/typescript of ClusterActors (Apache-2.0). Do not edit.
import { useEffect, useMemo, useRef, useSyncExternalStore } from "react";
// src/painter.ts
const minPause = 10, maxPause = 250;
var Painter = class {
	#isForStores;
	#due = new Set();
	#debt = 0;
	#idleSince = 0;
	#isPausing = false;
	constructor({ isForStores }) {
		this.#isForStores = isForStores;
	}
	request(draw) {
		this.#due.add(draw);
		if (!this.#isPausing) this.#drawAll();
	}
	#drawAll() {
		this.#isPausing = this.#isForStores && this.#due.size > 0;
		if (this.#due.size === 0) return;
		const startedAt = performance.now();
		const draws = [...this.#due];
		this.#due.clear();
		for (const draw of draws) draw();
		if (this.#isForStores) queueMicrotask(() => this.#pause(startedAt));
		else this.#pause(startedAt);
	}
	#pause(startedAt) {
		const endedAt = performance.now();
		this.#debt = Math.min(maxPause, Math.max(0, this.#debt - (startedAt - this.#idleSince)) + endedAt - startedAt);
		this.#idleSince = endedAt;
		this.#isPausing = this.#debt >= minPause || this.#isForStores;
		if (this.#debt >= minPause) setTimeout(() => this.#drawAll(), this.#debt);
		else if (this.#isForStores) queueTask(() => this.#drawAll());
	}
};
function queueTask(task) {
	const { setImmediate } = globalThis;
	if (setImmediate) return setImmediate(task);
	if (typeof MessageChannel === "undefined") return void setTimeout(task);
	const { port1, port2 } = new MessageChannel();
	port1.onmessage = () => {
		port1.close();
		task();
	};
	port2.postMessage(void 0);
}
new Painter({ isForStores: false });
const storePainter = new Painter({ isForStores: true });
// src/react/stream-store.ts
const none = Object.freeze([]);
const isRefusal = (status, error) => status === "refused" && error?.statusCode === void 0;
function createStreamStore(initial, open) {
	const listeners = new Set();
	let value = initial;
	let stop;
	function notify() {
		for (const listener of listeners) listener();
	}
	function set(next) {
		value = next;
		storePainter.request(notify);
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
// src/react/last-value.ts
function rememberLast(source, initial, merge) {
	let seen = initial, shown = initial;
	return {
		subscribe: source.subscribe,
		get() {
			const next = source.get();
			if (next !== seen) [seen, shown] = [next, merge(next, shown)];
			return shown;
		}
	};
}
// src/react/history-store.ts
function createHistoryStore(room, last) {
	let list = new EntryList();
	let cursor = {};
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
	return [rememberLast(createStreamStore(initial, (set) => {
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
			cursor,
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
			stop();
			if (isRefused) [list, cursor] = [new EntryList(), {}];
		};
	}), initial, (next, shown) => next === initial ? shown : next), initial];
}
// src/react/presence-store.ts
const unknownUsers = Object.freeze([]);
const stores = new WeakMap();
function presenceStoreOf(room) {
	if (!stores.has(room)) stores.set(room, createStreamStore(unknownUsers, (set) => room.presence(set, { onStatus: (status, error) => isRefusal(status, error) && set(none) })));
	return stores.get(room);
}
// src/react/hooks.ts
const noView = Object.freeze({
	view: void 0,
	error: void 0
});
const noSeries = {
	get: () => void 0,
	subscribe: () => () => {}
};
const connecting = Object.freeze({
	status: "reconnecting",
	error: void 0,
	pending: 0
});
const useStore = ({ subscribe, get }, initial) => useSyncExternalStore(subscribe, get, () => initial);
function mergeViews(next, shown) {
	if (next.view !== void 0 || next.isRefused) return next;
	return next.error ? Object.freeze({
		...next,
		view: next.series === shown.series ? shown.view : void 0
	}) : shown;
}
function useView(source, { keepPrevious = false } = {}) {
	const store = useMemo(() => rememberLast(source.view, noView, mergeViews), [source.view]);
	const series = useStore(source.series ?? noSeries, void 0);
	const newest = useStore(store, noView);
	const hasAnswer = newest !== noView && newest.series === series;
	const answered = useRef(void 0);
	useEffect(() => {
		if (hasAnswer) answered.current = store;
	}, [hasAnswer, store]);
	const previous = keepPrevious && !hasAnswer ? answered.current?.get() : void 0;
	const isPrevious = previous?.view !== void 0 && previous.series === series;
	const view = isPrevious ? previous.view : hasAnswer ? newest.view : void 0;
	const error = hasAnswer ? newest.error : void 0;
	const ofQuery = useMemo(() => Object.freeze({
		view,
		error,
		isPrevious
	}), [
		view,
		error,
		isPrevious
	]);
	return source.series ? ofQuery : newest;
}
function useHistory(room, options = {}) {
	const { last = 50 } = options;
	return useStore(...useMemo(() => createHistoryStore(room, last), [room, last]));
}
function usePresence(room) {
	const store = useMemo(() => rememberLast(presenceStoreOf(room), unknownUsers, (next, shown) => next === unknownUsers ? shown : next), [room]);
	return useStore(store, unknownUsers);
}
function useStatus(rooms) {
	return useStore(rooms.status, connecting);
}
export { useHistory, usePresence, useStatus, useView };
