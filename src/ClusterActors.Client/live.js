// Generated from src/ClusterActors.Client/typescript of ClusterActors (Apache-2.0). Do not edit.
"use strict";
(function() {
	// \0rolldown/runtime.js
	var __defProp = Object.defineProperty;
	var __exportAll = (all, flags) => {
		let target = Object.setPrototypeOf({}, null);
		for (var name in all) __defProp(target, name, {
			get: all[name],
			enumerable: true
		});
		if (!(flags & 1)) __defProp(target, Symbol.toStringTag, { value: "Module" });
		return flags & 2 ? target : Object.preventExtensions(target);
	};
	// src/callbacks.ts
	const isThenable = (value) => typeof value?.then === "function";
	function guard(onError, name, callback) {
		try {
			const result = callback();
			return isThenable(result) ? Promise.resolve(result).catch((error) => report(onError, name, error)) : void 0;
		} catch (error) {
			return report(onError, name, error);
		}
	}
	function report(onError, name, error) {
		if (onError) return guard(void 0, name, () => onError(error));
		console.error(`ClusterActors: ${name} failed.`, error);
	}
	function checked(callback) {
		if (typeof callback !== "function") throw new TypeError("The first argument must be a function.");
		return callback;
	}
	function checkConnection(connection) {
		if (typeof connection?.stream !== "function") throw new TypeError("The first argument must be a HubConnection of @microsoft/signalr.");
	}
	function checkStreamArguments(connection, args, callback) {
		checkConnection(connection);
		if (!Array.isArray(args)) throw new TypeError("The third argument must be an array with the arguments of the hub method.");
		if (typeof callback !== "function") throw new TypeError("The fourth argument must be a function.");
	}
	// src/call-order.ts
	var CallOrder = class {
		calls = new Set();
		#lastSent;
		next() {
			let previous;
			for (const call of this.calls) {
				if (call.phase === "waiting") return !previous || previous === this.#lastSent ? {
					call,
					previous
				} : void 0;
				if (call.phase !== "sent") return void 0;
				previous = call;
			}
		}
		sent(call) {
			this.#lastSent = call;
		}
	};
	// src/errors.ts
	const outcomeUnknown = "outcome-unknown";
	const isObject = (value) => Object(value) === value;
	const describe = (error) => String(error?.message ?? error);
	function withCode(error, code) {
		if (code && isObject(error) && typeof error.code !== "string") Reflect.set(error, "code", code);
		return error;
	}
	function commandError(message, code, mayHaveHappened, cause) {
		return Object.assign(new Error(message, { cause }), {
			code,
			mayHaveHappened
		});
	}
	function errorOf({ message, code, first }, cause) {
		return Object.assign(cause === void 0 ? new Error(message) : new Error(message, { cause }), { code }, first !== void 0 && { first });
	}
	function unserializable(method, mayHaveHappened, cause) {
		return commandError(`${method}: an argument cannot be serialized. ${describe(cause)}`, "invalid-argument", mayHaveHappened, cause);
	}
	const invalidArgument = (error) => Object.assign(error, {
		code: "invalid-argument",
		mayHaveHappened: false
	});
	function abortError(reason, mayHaveHappened) {
		return isObject(reason) && Reflect.set(reason, "mayHaveHappened", mayHaveHappened || reason.mayHaveHappened === true) ? reason : commandError(describe(reason), void 0, mayHaveHappened, reason);
	}
	function otherHistoryError(message, isSameRoom) {
		return Object.assign(new Error(message), {
			code: "other-history",
			isSameRoom
		});
	}
	const isOtherHistory = (error) => isObject(error) && error.code === "other-history";
	// src/inputs.ts
	const maxDepth = 62;
	function checkInputs(args) {
		args.forEach((argument, index) => checkValue(argument, typeof argument === "object" ? "$" : `Argument ${index + 1}`, 0));
	}
	function checkValue(given, path, depth) {
		const convertible = given;
		const value = typeof convertible?.toJSON === "function" ? convertible.toJSON() : given;
		if (typeof value === "number" && !Number.isFinite(value)) throw new TypeError(`${path} is ${value}. Pass a finite number, or null.`);
		if (value === null && Number.isNaN(convertible?.valueOf?.())) throw new TypeError(`${path} is an invalid date. Pass a valid one, or null.`);
		if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return;
		if (value instanceof Number || value instanceof String || value instanceof Boolean) return checkValue(value.valueOf(), path, depth);
		if (isEmptiedByJson(value)) throw new TypeError(`${path} is ${kindOf(value)}, which JSON turns into {}. ${adviceFor(value)}`);
		if (depth === maxDepth) throw new TypeError(`It has over ${maxDepth} levels, or contains itself.`);
		for (const [key, member] of Object.entries(value)) checkValue(member, Array.isArray(value) ? `${path}[${key}]` : `${path}.${key}`, depth + 1);
	}
	function isEmptiedByJson(value) {
		if (value instanceof Map || value instanceof Set) return true;
		if (Array.isArray(value) || Object.keys(value).length > 0) return false;
		return tagOf(value) !== "Object" || Symbol.iterator in value || Symbol.asyncIterator in value || hasHiddenMembers(value);
	}
	function hasHiddenMembers(value) {
		for (let holder = value; Object.getPrototypeOf(holder); holder = Object.getPrototypeOf(holder)) {
			const members = Object.values(Object.getOwnPropertyDescriptors(holder));
			if (holder !== value && members.some((member) => member.get || typeof member.value !== "function")) return true;
		}
		return false;
	}
	const tagOf = (value) => Object.prototype.toString.call(value).slice(8, -1);
	function kindOf(value) {
		const name = tagOf(value) === "Object" ? value.constructor?.name || "Object" : tagOf(value);
		return `${/^[AEIO]/.test(name) ? "an" : "a"} ${name}`;
	}
	function adviceFor(value) {
		if ([
			"Map",
			"FormData",
			"URLSearchParams",
			"Headers"
		].includes(tagOf(value))) return "Convert it with Object.fromEntries.";
		if (Symbol.iterator in value) return "Convert it with Array.from.";
		return tagOf(value) === "Promise" ? "Await it." : "Pass a plain object or a text with its data.";
	}
	function isLargerThan(maxBytes, args) {
		try {
			const json = JSON.stringify(args);
			return 3 * json.length > maxBytes && new TextEncoder().encode(json).length > maxBytes;
		} catch {
			return false;
		}
	}
	function snapshotOf(value) {
		if (Array.isArray(value)) return value.map(snapshotOf);
		if (value?.constructor !== Object) return value;
		return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, snapshotOf(member)]));
	}
	// src/condition.ts
	const live = { status: "live" };
	const reconnecting = (error) => ({
		status: "reconnecting",
		error: withCode(error, "unavailable")
	});
	const refused = (error) => ({
		status: "refused",
		error: withCode(error, "refused")
	});
	const worstOf = (conditions) => conditions.find((each) => each.status === "refused") ?? conditions.find((each) => each.error) ?? conditions.find((each) => each !== live) ?? live;
	const looksSame = (one, other) => one.status === other.status && one.error?.message === other.error?.message;
	// src/losses.ts
	const maxClockGap = 100;
	const lossTimes = new Map();
	let lastLossAt;
	function noteLoss() {
		lastLossAt = Date.now();
	}
	function claimLoss(monitor) {
		if (lastLossAt !== void 0) lossTimes.set(monitor, lastLossAt);
		lastLossAt = void 0;
	}
	function endLoss(monitor) {
		lossTimes.delete(monitor);
	}
	function reportFailedReconnect(lostAt, error) {
		const gaps = [...lossTimes].map(([monitor, time]) => ({
			monitor,
			gap: Math.abs(time - lostAt)
		}));
		const smallest = gaps.reduce((least, { gap }) => Math.min(least, gap), maxClockGap);
		for (const { monitor, gap } of gaps) if (gap <= smallest + 1) monitor.attemptFailed(error);
	}
	// src/network.ts
	const timeoutMargin = 1e3;
	var Network = class {
		outage;
		#connection;
		#onChange;
		#isFollowing = false;
		#timer;
		constructor(connection, onChange) {
			this.#connection = connection;
			this.#onChange = onChange;
		}
		follow(isConnected) {
			if (isConnected === this.#isFollowing) return;
			this.#isFollowing = isConnected;
			for (const type of ["offline", "online"]) if (isConnected) globalThis.addEventListener?.(type, this.#listener);
			else globalThis.removeEventListener?.(type, this.#listener);
			this.#set(void 0);
		}
		#listener = ({ type }) => {
			if (type === "online") return this.#set(void 0);
			this.#set(reconnecting(new Error("The browser is offline.")));
			this.#timer = setTimeout(() => this.#set(void 0), (this.#connection.serverTimeoutInMilliseconds ?? 0) + timeoutMargin);
		};
		#set(outage) {
			clearTimeout(this.#timer);
			if (outage === this.outage) return;
			this.outage = outage;
			this.#onChange();
		}
	};
	// src/per-connection.ts
	function perConnection(create) {
		const values = new WeakMap();
		return (connection) => {
			if (!values.has(connection)) values.set(connection, create(connection));
			return values.get(connection);
		};
	}
	// src/sentences.ts
	const messageOf = (error) => error?.message ?? "";
	const needsPage = (error) => /^Cannot resolve '/.test(messageOf(error));
	const isClosedByServer = (error) => /^Server returned an error on close/.test(messageOf(error));
	const isFinalClose = (error) => /^(Server returned an error on close: Connection closed with an error|The connection was stopped before the hub handshake)/.test(messageOf(error));
	function markDenial(error) {
		const status = isClosedByServer(error) ? void 0 : /Status code '(401|403)'/.exec(messageOf(error))?.[1];
		if (status) Object.assign(error, {
			statusCode: Number(status),
			code: status === "401" ? "unauthorized" : "forbidden"
		});
		return status !== void 0;
	}
	function refusalBySignalR(error) {
		if (!/^Failed to invoke '/.test(messageOf(error))) return void 0;
		const [code, message] = messageOf(error).endsWith(" because user is unauthorized") ? ["forbidden", "You are not allowed to do this."] : ["invalid-argument", "The server cannot read this request."];
		return {
			kind: "refused",
			code,
			message,
			mayHaveHappened: false
		};
	}
	const isUnexpected = (error) => /^An (unexpected error occurred invoking '[^']*' on the server|error occurred on the server while streaming results)\.(?! HubException: )/.test(messageOf(error));
	const isUnknownMethod = (error) => /^Failed to invoke '[^']*' due to an error on the server\. HubException: Method does not exist\.$/.test(messageOf(error));
	const trimNotice = /(?:^| HubException: )The history .*begins at entry (\d+)\.(?: The earlier entries were trimmed\.)?(?: \(trimmed\))?$/;
	function markStreamError(error) {
		const code = / \(([\w.-]{1,64})\)$/.exec(messageOf(error))?.[1] ?? (isUnknownMethod(error) ? "not-offered" : void 0);
		const first = Number(trimNotice.exec(messageOf(error))?.[1]);
		withCode(first ? Object.assign(error, { first }) : error, code);
		return { isRefusal: !isUnexpected(error) && code !== "overloaded" };
	}
	const refusalPrefix = /^An (?:error occurred invoking the command|unexpected error occurred invoking '[^']*' on the server)\. HubException: /;
	const refusalParts = /^(.*?)(?: \(([\w.-]{1,64})?(?:; may have happened)?\))?$/s;
	const noResult = "The room has given no result. (outcome-unknown)";
	const proof = "An unexpected error occurred invoking 'a command that has changed nothing' on the server.";
	const noOutcome = {
		kind: "no outcome",
		hasProof: false
	};
	const isNotInvoked = (error) => /^(Failed to invoke|The client attempted to invoke the streaming) '/.test(error.message);
	const isUnreadable = (error) => error instanceof Error && (/^Server returned an error on close: Connection closed with an error/.test(error.message) || error.statusCode === 413);
	const isClosing = (error) => /^Cannot send /.test(messageOf(error));
	function failureOf(error, isConnected) {
		if (!(error instanceof Error)) return noOutcome;
		const prefix = refusalPrefix.exec(error.message);
		const text = error.message.slice(prefix?.[0].length);
		const hasProof = error.message.startsWith(proof);
		if (prefix && text === noResult) return {
			kind: "no outcome",
			hasProof
		};
		if (isUnexpected(error) || isUnreadable(error)) return {
			kind: "fault",
			hasProof
		};
		if (!prefix && (!isConnected || isClosedByServer(error))) return noOutcome;
		if (!prefix && !isNotInvoked(error)) return noOutcome;
		const [, reason = "", code] = refusalParts.exec(text);
		return {
			kind: "refusal",
			reason,
			code,
			hasProof: hasProof || isNotInvoked(error)
		};
	}
	function withAdvice(reason) {
		if (reason.endsWith(" due to an error on the server.")) return `${reason} Check that the hub method takes these arguments, and then a string for the key.`;
		if (reason.endsWith("Connection closed with an error.")) return `${reason} Check that the arguments fit the hub's MaximumReceiveMessageSize, and see the server's log.`;
		return reason;
	}
	// src/timing.ts
	const minRetryWindow = 500;
	const maxRetryWindow = 5e3;
	const delayAfter = (failures) => Math.random() * Math.min(maxRetryWindow, minRetryWindow * 2 ** failures);
	function unref(timer) {
		timer.unref?.();
	}
	// src/monitor.ts
	const defaultServerTimeout = 3e4, serverTimeout = 2e4;
	const stateInterval = 100;
	var Monitor = class {
		streams = new Set();
		listeners = new Set();
		onError;
		isManaged = false;
		isEnded = false;
		unusable;
		pending = 0;
		#connection;
		#network;
		#outage = reconnecting();
		#timer;
		#isUpdateDue = false;
		#deferred = new Map();
		constructor(connection) {
			this.#connection = connection;
			this.#network = new Network(connection, () => this.changed());
			if (connection.serverTimeoutInMilliseconds === defaultServerTimeout) connection.serverTimeoutInMilliseconds = serverTimeout;
			connection.onreconnecting?.((error) => {
				claimLoss(this);
				this.#setOutage(reconnecting(error));
				if (error && isClosedByServer(error)) this.#report(error);
			});
			connection.onreconnected?.(() => {
				endLoss(this);
				this.changed();
			});
			connection.onclose?.((error) => this.closed(error));
		}
		closed(error) {
			endLoss(this);
			this.#setOutage(refused(withCode(error ?? new Error("The connection is closed."), "closed")));
			if (error) this.#report(error);
		}
		end(unusable) {
			this.closed();
			if (unusable) this.#setOutage(refused(withCode(unusable, "closed")));
			this.isEnded = true;
			this.unusable = unusable;
			this.#abandonStreams();
		}
		attemptFailed(error) {
			const wasDenied = this.#outage.error?.statusCode !== void 0 && this.#outage.status === "refused";
			if (markDenial(error)) {
				this.#setOutage(refused(error));
				if (!wasDenied) this.#report(error);
			} else if (!wasDenied) this.#setOutage(reconnecting(error));
		}
		listen(listener) {
			this.listeners.add(listener);
			this.changed();
			return () => void this.listeners.delete(listener);
		}
		changed() {
			if (this.#isUpdateDue) return;
			this.#isUpdateDue = true;
			queueMicrotask(() => this.#update());
		}
		defer(stream, step) {
			if (!step) return void this.#deferred.delete(stream);
			if (this.#deferred.size === 0) setTimeout(() => this.#runDeferred());
			this.#deferred.set(stream, step);
		}
		#runDeferred() {
			for (const [stream, step] of this.#deferred) {
				this.#deferred.delete(stream);
				step();
			}
		}
		#setOutage(outage) {
			if (!this.isEnded) this.#outage = outage;
			this.changed();
		}
		#report(error) {
			if (this.isEnded) return;
			const told = new Set();
			const isUntold = (callback) => !told.has(callback) && Boolean(told.add(callback));
			for (const stream of this.streams) stream.connectionFailed({
				error,
				isUntold,
				isRefusal: this.#outage.status === "refused"
			});
			if (this.onError && isUntold(this.onError)) report(this.onError, "the connection", error);
		}
		#abandonStreams() {
			for (const stream of this.streams) {
				if (this.unusable) stream.connectionFailed({
					error: this.unusable,
					isRefusal: true,
					isUntold: () => true
				});
				stream.abandon(this.#outage.error);
			}
		}
		#update() {
			this.#isUpdateDue = false;
			clearTimeout(this.#timer);
			const state = this.isEnded ? "Disconnected" : this.#connection.state;
			const isRestarted = state === "Connecting" && this.#outage.status === "refused" && !this.isManaged;
			if (state === "Connected" || isRestarted) this.#outage = reconnecting();
			if (state === "Connected") for (const stream of this.streams) stream.resume();
			else if (this.isEnded) this.#abandonStreams();
			else if (this.streams.size + this.listeners.size > 0) {
				this.#timer = setTimeout(() => this.#update(), stateInterval);
				if (state === "Disconnected") unref(this.#timer);
			}
			this.#network.follow(state === "Connected");
			const outage = state === "Connected" ? this.#network.outage : this.#outage;
			const worst = outage ?? worstOf([...this.streams].filter((stream) => stream.isLasting).map((stream) => stream.condition));
			for (const listener of this.listeners) listener(worst, outage);
		}
	};
	const monitorOf = perConnection((connection) => new Monitor(connection));
	// src/wire.ts
	function renewalUrl(hubUrl) {
		const url = new URL(hubUrl);
		url.pathname = url.pathname.replace(/\/?$/, "/negotiate");
		url.searchParams.set("negotiateVersion", "renew-cookie");
		return url.href;
	}
	const helloMethod = "ClusterActors.Hello";
	const errorInItem = (item) => item?.error;
	const userStream = ["ClusterActors.User"];
	const viewStream = ({ type, id }) => [
		"ClusterActors.Watch",
		type,
		id
	];
	const queryStream = (room, name, input) => ["ClusterActors.Query", ...callArguments(room, name, input)];
	const historyStream = ({ type, id }) => [
		"ClusterActors.Follow",
		type,
		id
	];
	const olderStream = ({ type, id }, before, limit) => [
		"ClusterActors.Older",
		type,
		id,
		before,
		limit
	];
	const isEnd = (item) => item?.end === true;
	const presenceStream = ({ type, id }) => [
		"ClusterActors.Presence",
		type,
		id
	];
	const versionOf = ({ epoch, version, isStored }) => epoch === void 0 ? void 0 : {
		epoch,
		count: version,
		isExact: !isStored
	};
	function readViewItem(item) {
		const versioned = item;
		return {
			patch: versioned?.patch ?? item,
			version: versioned ? versionOf(versioned) : void 0,
			isPlain: Array.isArray(item)
		};
	}
	function readPatch(item) {
		const packed = item?.Json;
		return typeof packed === "string" ? JSON.parse(packed) : item;
	}
	const changeKinds = [
		"appended",
		"replaced",
		"erased"
	];
	function readHistoryItem(item, method) {
		const members = Object.entries(item ?? {}).map(([name, member]) => [name.toLowerCase(), member]);
		const { number, kind = 0, value, historyid, roomtag } = Object.fromEntries(members);
		if (!Number.isSafeInteger(Number(number))) throw new Error(`An item has no number. ${method} must return the result of WatchHistoryAsync.`);
		return {
			number: Number(number),
			kind: changeKinds[kind] ?? String(kind).toLowerCase(),
			value,
			historyId: historyid,
			roomTag: roomtag
		};
	}
	const commandKey = (lane, userTag, number, oldest) => `command(${lane}${userTag && `-user-${userTag}`},${number},${oldest})`;
	const callMethod = "ClusterActors.Call";
	const callArguments = ({ type, id }, name, input) => [
		type,
		id,
		name,
		input
	];
	const readCallReply = (reply) => ({
		value: reply.value,
		version: versionOf(reply)
	});
	const errorInReply = (reply) => reply.kind === void 0 ? void 0 : reply;
	// src/greeting.ts
	const searchTime = 3e4;
	var Greeting = class {
		hello;
		userTag;
		refusal;
		#connection;
		#connectionNumber = 0;
		#refusedSince = 0;
		#failures = 0;
		constructor(connection) {
			this.#connection = connection;
		}
		get lastingRefusal() {
			return this.refusal?.code === "not-offered" && Date.now() - this.#refusedSince < searchTime ? void 0 : this.refusal;
		}
		async begin(onAnswer) {
			const number = ++this.#connectionNumber;
			const isCurrent = () => number === this.#connectionNumber && this.#connection.state === "Connected";
			this.hello = void 0;
			for (let isRefused = false; isCurrent();) {
				try {
					const hello = await this.#ask(isRefused && this.refusal?.code === "not-offered" && monitorOf(this.#connection).isManaged);
					if (isCurrent()) [this.hello, this.userTag, this.refusal, this.#failures] = [
						hello,
						hello.userTag,
						void 0,
						0
					];
					return onAnswer(hello.userTag);
				} catch (error) {
					if (isCurrent() && this.#noteRefusal(error) && !isRefused) {
						isRefused = true;
						onAnswer();
					}
				}
				await new Promise((resolve) => unref(setTimeout(resolve, delayAfter(this.#failures++))));
			}
		}
		async #ask(leavesInstance) {
			const connection = this.#connection;
			const timeout = connection.serverTimeoutInMilliseconds;
			if (leavesInstance) connection.serverTimeoutInMilliseconds = 1;
			try {
				return await connection.invoke(helloMethod);
			} finally {
				if (leavesInstance) connection.serverTimeoutInMilliseconds = timeout;
			}
		}
		#noteRefusal(cause) {
			const refusal = refusalBySignalR(cause);
			if (!refusal) return false;
			const [message, code] = refusal.code === "forbidden" ? [refusal.message, refusal.code] : ["The server is older than this page, or offers no rooms. Reload the page.", "not-offered"];
			if (this.refusal?.code !== code) [this.refusal, this.#refusedSince] = [withCode(new Error(message, { cause }), code), Date.now()];
			monitorOf(this.#connection).changed();
			return true;
		}
	};
	// src/logins.ts
	var Logins = class {
		#connection;
		#login = {};
		#isAsked = false;
		#greeting;
		constructor(connection) {
			this.#connection = connection;
			connection.onreconnecting?.(() => {
				this.#isAsked = false;
			});
			connection.onclose?.(() => {
				this.#isAsked = false;
			});
			connection.onreconnected?.(() => void this.current());
		}
		get hello() {
			this.current();
			return this.#isAsked ? this.#greeting?.hello : void 0;
		}
		get greeting() {
			return this.#greeting;
		}
		expectRooms() {
			this.#greeting = new Greeting(this.#connection);
			this.#isAsked = false;
		}
		current() {
			const { state } = this.#connection;
			if (state !== "Connected") this.#isAsked = false;
			if (!this.#isAsked && state !== "Reconnecting" && this.#login.tag !== void 0) this.#login = {};
			if (!this.#isAsked && state === "Connected") this.#ask(this.#login);
			return this.#login;
		}
		#ask(login) {
			const monitor = monitorOf(this.#connection);
			const answer = (tag) => {
				login.tag ??= tag;
				login.knownAt ??= Date.now();
				monitor.changed();
			};
			const askAgain = () => {
				if (login.tag === void 0) this.#isAsked = false;
				monitor.changed();
			};
			const askForTag = () => this.#connection.stream(...userStream).subscribe({
				next: answer,
				complete: () => answer(""),
				error: (error) => queueMicrotask(() => {
					const isConnected = this.#connection.state === "Connected";
					if (failureOf(error, isConnected).kind === "refusal") answer("");
					else if (isConnected) setTimeout(askAgain, delayAfter(0));
				})
			});
			this.#isAsked = true;
			if (this.#greeting) this.#greeting.begin((tag) => tag === void 0 ? askForTag() : answer(tag));
			else askForTag();
		}
	};
	const loginsOf = perConnection((connection) => new Logins(connection));
	// src/unload.ts
	let holds = 0;
	const ask = (event) => event.preventDefault();
	function holdUnload() {
		if (holds++ === 0) globalThis.addEventListener?.("beforeunload", ask);
		return () => {
			if (--holds === 0) globalThis.removeEventListener?.("beforeunload", ask);
		};
	}
	// src/command-queue.ts
	const maxCommandsInFlight = 32, maxCommands = 1e4;
	const maxFaults = 4;
	const randomWord = () => globalThis.crypto?.getRandomValues(new Uint32Array(1))[0] ?? Math.floor(Math.random() * 2 ** 32);
	var Lane = class {
		name = Array.from({ length: 4 }, () => randomWord().toString(16).padStart(8, "0")).join("");
		order = new CallOrder();
		lastNumber = 0;
		owner;
	};
	var CommandQueue = class {
		confirmUnload = true;
		onActivity;
		#connection;
		#monitor;
		#logins;
		#commands = new Lane();
		#busyRooms = new Set();
		#listener = () => this.#sendDue();
		#callsInFlight = 0;
		constructor(connection) {
			this.#connection = connection;
			this.#monitor = monitorOf(connection);
			this.#logins = loginsOf(connection);
		}
		admit() {
			if (this.#monitor.pending >= maxCommands) throw commandError(`${maxCommands} commands are waiting, which is the limit. Await some of them first.`, "too-many", false);
		}
		async run(command, lane = this.#commands, onSend) {
			const { timeout, signal } = command;
			let entry;
			const result = new Promise((resolve, reject) => {
				const [number, login, deadline] = [
					++lane.lastNumber,
					this.#logins.current(),
					Date.now() + timeout
				];
				entry = {
					...command,
					lane,
					number,
					login,
					deadline,
					onSend,
					resolve,
					reject,
					phase: "waiting",
					attempts: 0,
					doubts: 0,
					faults: 0
				};
			});
			const timer = setTimeout(() => this.#giveUp(entry), timeout);
			const abort = () => this.#fail(entry, abortError(signal?.reason, entry.doubts > 0));
			signal?.addEventListener("abort", abort);
			this.#add(entry);
			this.#sendDue();
			if (this.#isConnected && entry.login.knownAt !== void 0) this.onActivity?.(entry.login.knownAt);
			try {
				return await result;
			} finally {
				clearTimeout(timer);
				clearTimeout(entry.delay);
				signal?.removeEventListener("abort", abort);
			}
		}
		get #isConnected() {
			return this.#connection.state === "Connected";
		}
		#sendDue() {
			if (this.#monitor.isEnded) return this.#failAll();
			this.#logins.current();
			this.#sendCommands();
			const { hello } = this.#logins;
			for (const lane of this.#busyRooms) {
				if (!hello || !this.#isConnected || this.#callsInFlight >= hello.maxCalls) return;
				this.#sendCalls(lane.order, hello);
			}
		}
		#sendCommands() {
			let count = 0;
			for (const entry of this.#commands.order.calls) {
				if (!this.#isConnected || entry.login.tag === void 0 || ++count > maxCommandsInFlight) return;
				if (entry.phase === "waiting") this.#send(entry, () => this.#connection.invoke(entry.method, ...entry.args, entry.key ??= keyOf(entry)));
				if (entry.phase === "delaying" || entry.attempts > 1) return;
			}
		}
		#sendCalls(order, { maxCalls, maxCallBytes }) {
			for (let next = order.next(); next; next = order.next()) {
				const { call, previous } = next;
				if (call.login.tag === void 0 || previous && this.#callsInFlight >= maxCalls / 2) return;
				if (maxCallBytes !== null && isLargerThan(maxCallBytes, call.args)) {
					this.#fail(call, commandError("This is too large to send.", "too-large", call.doubts > 0));
					continue;
				}
				order.sent(call);
				call.follows = previous !== void 0;
				this.#send(call, () => this.#invokeCall(call));
			}
		}
		#invokeCall(call) {
			call.onSend?.();
			const reply = this.#connection.invoke(callMethod, ...call.args, keyOf(call));
			const end = () => {
				this.#callsInFlight--;
				this.#monitor.changed();
			};
			this.#callsInFlight++;
			reply.then(end, end);
			return reply;
		}
		async #send(entry, invoke) {
			if (Date.now() >= entry.deadline) return this.#giveUp(entry);
			const isCall = entry.lane !== this.#commands;
			entry.phase = "sent";
			entry.attempts++;
			entry.doubts++;
			let hasFailedAtOnce;
			try {
				const attempt = invoke();
				hasFailedAtOnce = Promise.race([attempt, void 0]).then(() => false, () => true);
				const reply = await attempt;
				const error = isCall ? errorInReply(reply) : void 0;
				if (!error) {
					entry.resolve(reply);
					return this.#remove(entry);
				}
				entry.phase = "delaying";
				entry.lastError = errorOf(error);
				this.#endUnlessRepeatable(entry, failureOfCall(error));
			} catch (error) {
				entry.phase = "delaying";
				entry.lastError = error;
				const failure = isCall ? failureOfCall(refusalBySignalR(error)) : failureOf(error, this.#isConnected);
				if (await isUnserializable(hasFailedAtOnce, error, entry.args)) this.#fail(entry, unserializable(entry.method, entry.doubts > 1, error));
				else this.#endUnlessRepeatable(entry, failure);
			}
			if (entry.lane.order.calls.has(entry)) this.#repeat(entry);
		}
		#repeat(entry) {
			const wait = () => {
				entry.phase = "waiting";
				this.#monitor.changed();
			};
			if (entry.follows) {
				entry.attempts--;
				wait();
			} else entry.delay = setTimeout(wait, delayAfter(entry.attempts - 1));
		}
		#endUnlessRepeatable(entry, failure) {
			if (failure.hasProof) entry.doubts--;
			if (failure.kind === "refusal") {
				const mayHaveHappened = entry.doubts > 0 || failure.code === "outcome-unknown";
				const reason = entry.lane === this.#commands ? withAdvice(failure.reason) : failure.reason;
				this.#fail(entry, commandError(reason, failure.code, mayHaveHappened, entry.lastError));
			} else if (failure.kind === "fault" && ++entry.faults >= maxFaults) this.#giveUp(entry);
		}
		#giveUp(entry) {
			const [message, code] = entry.lane === this.#commands ? this.#endOfCommand(entry) : this.#endOfCall(entry);
			this.#fail(entry, commandError(message, code, entry.doubts > 0, entry.lastError));
		}
		#endOfCommand(entry) {
			const { method, lastError } = entry;
			const reason = withAdvice(describe(lastError ?? "There was no result in time."));
			if (entry.doubts > 0) return [`${method}: outcome unknown. ${reason}`, outcomeUnknown];
			if (entry.faults >= maxFaults) return [`${method}: the room has failed. ${reason}`, "failed"];
			return [`${method}: ${this.#hasOnlyQueued(entry) ? "it has waited in the page's queue behind earlier calls until its timeout" : "the server was not available"}. Nothing has changed.`, "unavailable"];
		}
		#endOfCall(entry) {
			const refusal = this.#logins.greeting?.refusal;
			const reason = entry.faults >= maxFaults ? describe(entry.lastError) : "The server has not confirmed this.";
			if (entry.doubts > 0) return [`${reason} Check whether it has taken effect before you try again.`, outcomeUnknown];
			if (entry.faults >= maxFaults) return [`${reason} Nothing has changed.`, "failed"];
			if (refusal) return [refusal.message, refusal.code];
			return [`${this.#hasOnlyQueued(entry) ? "This has waited too long in the page's queue, behind earlier calls" : "The server is not available"}. Nothing has changed.`, "unavailable"];
		}
		#hasOnlyQueued({ phase, lastError, deadline }) {
			const { knownAt = 1e400 } = this.#logins.current();
			return phase === "waiting" && lastError === void 0 && this.#isConnected && knownAt < deadline;
		}
		#failAll() {
			const reason = this.#monitor.unusable?.message ?? "The page has closed the connection.";
			for (const entry of [this.#commands, ...this.#busyRooms].flatMap((lane) => [...lane.order.calls])) this.#fail(entry, commandError(entry.lane === this.#commands ? `${entry.method}: ${reason}` : reason, "closed", entry.doubts > 0));
		}
		#fail(entry, error) {
			entry.reject(error);
			this.#remove(entry);
		}
		#add(entry) {
			entry.lane.order.calls.add(entry);
			if (entry.lane !== this.#commands) this.#busyRooms.add(entry.lane);
			if (entry.confirmUnload ?? this.confirmUnload) entry.releaseUnload = holdUnload();
			this.#monitor.pending++;
			this.#monitor.listen(this.#listener);
		}
		#remove(entry) {
			const { calls } = entry.lane.order;
			if (!calls.delete(entry)) return;
			if (calls.size === 0) this.#busyRooms.delete(entry.lane);
			entry.releaseUnload?.();
			if (--this.#monitor.pending === 0) this.#monitor.listeners.delete(this.#listener);
			this.#monitor.changed();
		}
	};
	function keyOf({ lane, login, number }) {
		const [oldest] = lane.order.calls;
		return commandKey(lane.name, login.tag, number, oldest.number);
	}
	function failureOfCall(error) {
		const hasProof = error?.mayHaveHappened === false;
		if (error?.kind === "refused") return {
			kind: "refusal",
			hasProof,
			reason: error.message,
			code: error.code
		};
		return {
			kind: !error || error.kind === "unavailable" ? "no outcome" : "fault",
			hasProof
		};
	}
	async function isUnserializable(hasFailedAtOnce, error, args) {
		if (await hasFailedAtOnce) return !isClosing(error);
		try {
			JSON.stringify(args);
			return false;
		} catch (failure) {
			return describe(failure) === describe(error);
		}
	}
	const queueOf = perConnection((connection) => new CommandQueue(connection));
	// src/connect-timeout.ts
	const minOpenTimeout = 5e3, maxOpenTimeout = 4e4;
	const requestTimeout = 1e4;
	function withConnectTimeout(options = {}) {
		if (typeof options !== "object" || options === null) throw new TypeError("The argument must be an object with the options of withUrl.");
		const given = options;
		const builtIn = typeof process !== "undefined" && process.release?.name === "node" ? {} : globalThis;
		return {
			timeout: requestTimeout,
			...options,
			accessTokenFactory: limitToken(given.accessTokenFactory, given.timeout || requestTimeout),
			WebSocket: limitOpening(given.WebSocket ?? builtIn.WebSocket, (socket) => socket.close()),
			EventSource: limitOpening(given.EventSource ?? builtIn.EventSource, (source) => {
				source.close();
				source.onerror?.(new Event("error"));
			})
		};
	}
	function limitToken(getToken, timeout) {
		return getToken && (async () => {
			let timer;
			const expiry = new Promise((_, reject) => {
				timer = setTimeout(() => reject(new Error(`accessTokenFactory has not returned a token within ${timeout / 1e3} s.`)), timeout);
			});
			try {
				return await Promise.race([getToken(), expiry]);
			} finally {
				clearTimeout(timer);
			}
		});
	}
	function limitOpening(Base, abort) {
		let timeout = minOpenTimeout;
		return Base && class extends Base {
			constructor(...args) {
				super(...args);
				const timer = setTimeout(() => {
					const hasOpened = this.readyState > 0;
					timeout = hasOpened ? minOpenTimeout : Math.min(2 * timeout, maxOpenTimeout);
					if (!hasOpened) abort(this);
				}, timeout);
				this.addEventListener("error", () => clearTimeout(timer));
				this.addEventListener("open", () => {
					clearTimeout(timer);
					timeout = minOpenTimeout;
				});
			}
		};
	}
	// src/cookie-renewal.ts
	const minInterval = 5e3;
	function createCookieRenewal(hubUrl, options) {
		if (!globalThis.location || options.accessTokenFactory) return void 0;
		const request = {
			method: "POST",
			credentials: options.withCredentials === false ? "same-origin" : "include",
			...options.skipNegotiation ? { mode: "no-cors" } : {
				redirect: "manual",
				headers: options.headers
			}
		};
		let renewedAt = 0;
		return (connectedAt) => {
			const now = Date.now();
			if (now - Math.max(renewedAt, connectedAt) < Math.max(minInterval, (now - connectedAt) / 4)) return;
			renewedAt = now;
			fetch(renewalUrl(hubUrl()), request).catch(() => {});
		};
	}
	// src/command.ts
	const defaultCommandTimeout = 12e4;
	const maxCommandTimeout = 432e5;
	async function command(connection, method, args = [], options) {
		const prepared = prepareCommand(connection, method, args, options);
		return queueOf(connection).run(prepared);
	}
	function prepareCommand(connection, method, args, options) {
		const { timeout = defaultCommandTimeout, signal, confirmUnload } = options ?? {};
		try {
			checkCommand(connection, method, args, timeout);
		} catch (error) {
			throw invalidArgument(error);
		}
		if (signal?.aborted) throw abortError(signal.reason, false);
		queueOf(connection).admit();
		try {
			checkInputs(args);
			return {
				method,
				args: args.map(snapshotOf),
				timeout,
				signal,
				confirmUnload
			};
		} catch (error) {
			throw unserializable(method, false, error);
		}
	}
	function checkCommand(connection, method, args, timeout) {
		checkConnection(connection);
		if (typeof method !== "string") throw new TypeError("The second argument must be the name of a hub method.");
		if (!Array.isArray(args)) throw new TypeError("The third argument must be an array with the arguments of the hub method, without the key.");
		if (typeof timeout !== "number" || !(timeout > 0 && timeout <= maxCommandTimeout)) throw new RangeError(`The timeout is ${timeout}; it must be a number of milliseconds from 1 to ${maxCommandTimeout}.`);
	}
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
	const painter = new Painter({ isForStores: false });
	const storePainter = new Painter({ isForStores: true });
	// src/status.ts
	function watchStatus(connection, onStatus, options = {}) {
		checkConnection(connection);
		if (typeof onStatus !== "function") throw new TypeError("The second argument must be a function.");
		return listenToStatus(connection, void 0, {
			onStatus,
			onError: options.onError
		});
	}
	function listenToStatus(connection, stream, { onStatus, onError }) {
		if (!onStatus) return () => {};
		const monitor = monitorOf(connection);
		let shown;
		const listener = (worst, outage) => {
			const condition = outage ?? stream?.condition ?? worst;
			if (shown && looksSame(condition, shown)) return;
			shown = condition;
			guard(onError ?? monitor.onError, "watchStatus", () => onStatus(condition.status, condition.error));
		};
		return monitor.listen(listener);
	}
	function createStatusStore(connection) {
		let snapshot = Object.freeze({
			status: "reconnecting",
			error: void 0,
			pending: 0
		});
		return {
			get: () => snapshot,
			subscribe(onChange) {
				const monitor = monitorOf(connection);
				let given;
				const notify = () => {
					if (given === snapshot || !monitor.listeners.has(listener)) return;
					given = snapshot;
					guard(monitor.onError, "watchStatus", onChange);
				};
				const listener = ({ status, error }) => {
					const { pending } = monitor;
					if (!looksSame({
						status,
						error
					}, snapshot) || pending !== snapshot.pending) snapshot = Object.freeze({
						status,
						error,
						pending
					});
					if (given !== snapshot) storePainter.request(notify);
				};
				return monitor.listen(listener);
			}
		};
	}
	// src/stream.ts
	const stableTime = 5e3;
	const admissionDelay = 500;
	const overloadDelay = 1e3;
	const maxImmediateRecoveries = 3;
	const conditionOf = (error, cause) => (error.kind === "refused" ? refused : reconnecting)(errorOf(error, cause));
	var Stream = class {
		condition = reconnecting();
		#connection;
		#monitor;
		#name;
		#reader;
		#onError;
		#stopStatus;
		#phase = "waiting";
		#subscription;
		#timer;
		#obstacle;
		#failures = 0;
		#mayAwaitAdmission = true;
		constructor(connection, name, options, reader) {
			this.#connection = connection;
			this.#monitor = monitorOf(connection);
			this.#name = name;
			this.#reader = reader;
			this.#onError = options.onError;
			this.#stopStatus = listenToStatus(connection, this, options);
			this.#monitor.streams.add(this);
			this.#monitor.changed();
		}
		get isLasting() {
			return !this.#reader.isBrief;
		}
		get isDelaying() {
			return this.#phase === "delaying";
		}
		get isTurnedAway() {
			return this.condition === this.#obstacle;
		}
		reopen() {
			this.#close("waiting");
			this.resume();
		}
		resume() {
			if (this.#phase === "paused" && this.#reader.isIdle?.()) this.#phase = "waiting";
			if (this.#phase !== "waiting" || this.#connection.state !== "Connected" || this.#reader.isFull?.()) return;
			const hello = this.#reader.isOfRoom ? loginsOf(this.#connection).hello : void 0;
			if (this.#reader.isOfRoom && !hello) return this.#awaitHello();
			if (hello && !this.#isAdmitted(hello)) return;
			this.#phase = "open";
			this.#timer = setTimeout(() => {
				this.#failures = 0;
				this.#mayAwaitAdmission = false;
				if (this.#reader.mayBeSilent) this.#setCondition(live);
			}, stableTime);
			if (this.#reader.mayBeSilent && !this.condition.error) this.#setCondition(live);
			this.#subscribe();
		}
		connectionFailed(failure) {
			if (this.#obstacle) this.#close("waiting");
			this.#setCondition(reconnecting(failure.error));
			if (this.#reader.connectionFailed) this.#reader.connectionFailed(failure);
			else if (failure.isUntold(this.#onError)) this.#reader.fail(failure.error);
		}
		abandon(error) {
			this.#close("stopped");
			this.#monitor.streams.delete(this);
			this.#reader.abandon?.(error);
		}
		stop() {
			this.#close("stopped");
			this.#stopStatus();
			this.#monitor.streams.delete(this);
			this.#monitor.changed();
		}
		#awaitHello() {
			const refusal = loginsOf(this.#connection).greeting?.lastingRefusal;
			if (!refusal || refusal === this.condition.error) return;
			this.#setCondition(refused(refusal));
			queueMicrotask(() => this.#phase !== "stopped" && this.#reader.fail(refusal));
		}
		#isAdmitted(hello) {
			const obstacle = this.#reader.admit?.(hello);
			if (obstacle === this.#obstacle) return !obstacle;
			this.#obstacle = obstacle;
			this.#monitor.defer(this, obstacle && (() => {
				this.#setCondition(obstacle);
				this.#reader.fail(obstacle.error);
			}));
			return !obstacle;
		}
		#subscribe() {
			const subscription = this.#subscription = {};
			const whileOpen = (handle) => {
				try {
					if (this.#subscription === subscription) handle();
				} catch (error) {
					this.#end(isOtherHistory(error) ? refused(error) : reconnecting(withCode(error, "failed")));
				}
			};
			whileOpen(() => {
				subscription.source = this.#connection.stream(...this.#reader.open()).subscribe({
					next: (item) => whileOpen(() => this.#receive(item)),
					error: (error) => whileOpen(() => {
						subscription.source = void 0;
						this.#end(this.#conditionAfter(error));
					}),
					complete: () => whileOpen(() => {
						subscription.source = void 0;
						this.#end(reconnecting(new Error(this.#reader.isOfRoom ? "The server is not available." : `The server ended the stream of ${this.#name}.`)));
					})
				});
			});
		}
		#conditionAfter(error) {
			if (!this.#reader.isOfRoom) return markStreamError(error).isRefusal ? {
				status: "refused",
				error
			} : reconnecting(withCode(error, "failed"));
			const refusal = refusalBySignalR(error);
			return refusal ? conditionOf(refusal, error) : reconnecting(withCode(error, "failed"));
		}
		#receive(item) {
			const error = this.#reader.isOfRoom && errorInItem(item);
			if (error) return this.#end(conditionOf(error));
			this.#mayAwaitAdmission = false;
			this.#reader.receive(item);
			this.#setCondition(live);
			if (this.#reader.isFull?.()) this.#close("paused");
		}
		#end(condition) {
			this.#close("delaying");
			queueMicrotask(() => {
				if (this.#phase !== "delaying") return;
				if (this.#connection.state === "Connected") return this.#retry(condition);
				this.#failures = 0;
				if (this.condition === live) this.#setCondition(reconnecting());
				this.#wait();
			});
		}
		#retry(condition) {
			const error = condition.error;
			if (this.#reader.recover?.(error)) this.#delay(this.#failures++ < maxImmediateRecoveries ? 0 : delayAfter(0));
			else if (this.#mayAwaitAdmission && error?.code === "forbidden") {
				this.#mayAwaitAdmission = false;
				if (this.condition === live) this.#setCondition(reconnecting());
				this.#delay(admissionDelay);
			} else {
				withCode(error, "refused");
				this.#setCondition(condition);
				this.#delay(delayAfter(this.#failures++) + (error?.code === "overloaded" ? overloadDelay : 0));
				this.#reader.fail(error);
			}
		}
		#delay(time) {
			if (this.#phase !== "stopped") this.#timer = setTimeout(() => this.#wait(), time);
		}
		#wait() {
			this.#phase = "waiting";
			this.#monitor.changed();
		}
		#close(phase) {
			if (this.#phase !== "stopped") this.#phase = phase;
			clearTimeout(this.#timer);
			this.#monitor.defer(this, void 0);
			this.#obstacle = void 0;
			this.#subscription?.source?.dispose();
			this.#subscription = void 0;
		}
		#setCondition(condition) {
			if (condition === this.condition) return;
			this.condition = condition;
			this.#monitor.changed();
		}
	};
	// src/follow.ts
	const maxBacklog = 1e3;
	const maxEntries = 1e3;
	function follow(connection, method, args, onValue, options = {}) {
		checkStreamArguments(connection, args, onValue);
		return begin(connection, {
			invocation: [method, ...args],
			name: method,
			isOfRoom: false
		}, onValue, options);
	}
	function followRoom(connection, room, onValue, options = {}) {
		return begin(connection, {
			invocation: historyStream(room),
			name: `${room.type}.follow`,
			isOfRoom: true
		}, onValue, options);
	}
	function begin(connection, source, onValue, options) {
		const { after = 0, last } = options;
		if (!Number.isSafeInteger(after) || after < 0) throw new TypeError(`"after" must be a whole number from 0, but is ${JSON.stringify(after)}.`);
		if (last !== void 0 && !(Number.isInteger(last) && last >= 1 && last <= 1e3)) throw new TypeError(`"last" must be a whole number from 1 to ${maxEntries}, but is ${JSON.stringify(last)}.`);
		const follower = new Follower(connection, source, onValue, {
			...options,
			after
		});
		return () => follower.stop();
	}
	var Follower = class {
		mayBeSilent = true;
		isOfRoom;
		#invocation;
		#method;
		#onValue;
		#options;
		#stream;
		#cursor;
		#backlog = [];
		#edits = new Map();
		#waitingEdits = 0;
		#isCalling = false;
		#isStopped = false;
		constructor(connection, source, onValue, options) {
			this.isOfRoom = source.isOfRoom;
			this.#invocation = source.invocation;
			this.#method = source.name;
			this.#onValue = onValue;
			this.#options = options;
			const kept = options.cursor ?? {};
			this.#cursor = Object.assign(kept, { position: kept.position ?? (options.after || this.#start) });
			this.#stream = new Stream(connection, this.#method, options, this);
			this.#stream.resume();
		}
		stop() {
			this.#isStopped = true;
			this.#stream.stop();
		}
		isFull() {
			return this.#backlog.length - this.#waitingEdits >= maxBacklog;
		}
		isIdle() {
			return !this.#isCalling;
		}
		open() {
			return [...this.#invocation, this.#cursor.position];
		}
		receive(item) {
			const { number, kind, value, historyId, roomTag } = readHistoryItem(item, this.#method);
			const { onReplaced, onErased } = this.#options;
			if (historyId) this.#enterHistory(historyId, roomTag);
			if (kind === "replaced") this.#enqueueEdit(number, () => onReplaced?.(value, number));
			if (kind === "erased") this.#enqueueEdit(number, () => onErased?.(number));
			if (kind !== "appended" || number <= this.#cursor.position) return;
			this.#cursor.position = number;
			const onValue = this.#onValue;
			this.#enqueue(() => onValue(value, number));
		}
		recover(error) {
			const { onTrimmed } = this.#options;
			if (isOtherHistory(error)) {
				if (!onTrimmed && !error.isSameRoom) return false;
				if (onTrimmed) this.#cursor.historyId = void 0;
				this.#skipTo(this.#start, 1, error);
				return true;
			}
			const { first } = error;
			if (first === void 0) return false;
			if (onTrimmed && first <= this.#cursor.position) this.#cursor.historyId = void 0;
			this.#skipTo(0, first, error);
			return true;
		}
		fail(error) {
			this.#enqueue(() => report(this.#options.onError, this.#method, error));
		}
		get #start() {
			return this.#options.last ? -this.#options.last : 0;
		}
		#skipTo(position, first, error) {
			const { onTrimmed } = this.#options;
			this.#cursor.position = position;
			this.#edits = new Map();
			if (onTrimmed) this.#enqueue(() => onTrimmed(first));
			else this.fail(error);
		}
		#enterHistory(historyId, roomTag) {
			const cursor = this.#cursor;
			const isSameRoom = Boolean(roomTag) && roomTag === cursor.roomTag;
			const mayContinue = isSameRoom && cursor.position <= 0 && !this.#options.onTrimmed;
			if (historyId !== (cursor.historyId ?? historyId) && !mayContinue) throw otherHistoryError(isSameRoom ? `The history of ${this.#method} was deleted, and begins again. Pass onTrimmed to clear the old entries.` : `${this.#method} gives another history than before, as after a change of the login. Reload, or pass onTrimmed to continue.`, isSameRoom);
			cursor.historyId = historyId;
			cursor.roomTag = roomTag ?? cursor.roomTag;
		}
		async #enqueue(callback) {
			this.#backlog.push(callback);
			if (this.#isCalling) return;
			this.#isCalling = true;
			while (this.#backlog.length > 0 && !this.#isStopped) {
				const running = guard(this.#options.onError, this.#method, this.#backlog.shift());
				if (running) await running;
			}
			this.#isCalling = false;
			this.#stream.resume();
		}
		#enqueueEdit(number, callback) {
			const edits = this.#edits;
			const isWaiting = edits.has(number);
			edits.set(number, callback);
			if (isWaiting) return;
			this.#waitingEdits++;
			this.#enqueue(() => {
				const newest = edits.get(number);
				edits.delete(number);
				this.#waitingEdits--;
				return newest();
			});
		}
	};
	// src/patch.ts
	const isParent = (node) => typeof node === "object" && node !== null;
	const isIndex = (key) => /^(0|[1-9]\d*)$/.test(key);
	const mismatch = ({ op, path }) => new Error(`The operation "${op}" at "${path}" does not fit the view.`);
	function applyPatch(view, patch) {
		if (!Array.isArray(patch)) throw new Error("An item is not a patch. The hub method must return the result of WatchChangesAsync.");
		const root = { "": view };
		for (const operation of patch) {
			const keys = operation.path.split("/").map((key) => key.replaceAll("~1", "/").replaceAll("~0", "~"));
			const last = keys.pop();
			let parent = root;
			for (const key of keys) {
				const child = read(parent, key, operation);
				if (!isParent(child)) throw mismatch(operation);
				parent = write(parent, key, thaw(child));
			}
			applyOperation(parent, last, operation);
		}
		return freeze(root[""]);
	}
	function applyOperation(parent, key, operation) {
		if (operation.op === "add") {
			if (!Array.isArray(parent)) addMember(parent, key, operation);
			else if (key === "-") parent.push(operation.value);
			else if (isIndex(key) && Number(key) <= parent.length) parent.splice(Number(key), 0, operation.value);
			else throw mismatch(operation);
			return;
		}
		const old = read(parent, key, operation);
		if (operation.op === "replace") write(parent, key, operation.value);
		else if (operation.op === "append" && typeof old === "string") write(parent, key, old + operation.value);
		else if (operation.op === "splice" && typeof old === "string" && operation.at + operation.remove <= old.length) write(parent, key, old.slice(0, operation.at) + operation.value + old.slice(operation.at + operation.remove));
		else if (operation.op === "remove" && Array.isArray(parent)) parent.splice(Number(key), 1);
		else if (operation.op === "remove") delete parent[key];
		else throw mismatch(operation);
	}
	function addMember(parent, key, operation) {
		const keys = operation.before === void 0 ? [] : Object.keys(parent);
		const place = operation.before === void 0 ? 0 : keys.indexOf(operation.before);
		if (place < 0) throw mismatch(operation);
		write(parent, key, operation.value);
		for (const later of keys.slice(place)) {
			const value = parent[later];
			delete parent[later];
			write(parent, later, value);
		}
	}
	function read(parent, key, operation) {
		if (!Object.hasOwn(parent, key) || Array.isArray(parent) && !isIndex(key)) throw mismatch(operation);
		return parent[key];
	}
	function write(parent, key, value) {
		Object.defineProperty(parent, key, {
			value,
			enumerable: true,
			writable: true,
			configurable: true
		});
		return value;
	}
	function thaw(node) {
		if (!Object.isFrozen(node)) return node;
		return Array.isArray(node) ? [...node] : { ...node };
	}
	function freeze(node) {
		if (isParent(node) && !Object.isFrozen(node)) Object.values(Object.freeze(node)).forEach(freeze);
		return node;
	}
	function frozenCopy(node) {
		if (!isParent(node) || Object.isFrozen(node)) return node;
		if (Array.isArray(node)) return Object.freeze(node.map(frozenCopy));
		if (node.constructor !== Object) return node;
		return Object.freeze(Object.fromEntries(Object.entries(node).map(([name, member]) => [name, frozenCopy(member)])));
	}
	// src/view-state.ts
	const maxHeldViews = 100;
	function compare({ version, stream, number }, { sentAfter, reply, after }) {
		if (sentAfter === void 0 || number <= sentAfter) return "lacks";
		if (reply) {
			if (!reply.version || !version || stream > reply.stream) return "has";
			if (version.epoch === reply.version.epoch && version.count >= reply.version.count) return "has";
			if (version.epoch === reply.version.epoch && reply.version.isExact) return "lacks";
		}
		return after && version?.epoch === after.epoch && version.count <= after.count ? "lacks" : "may have";
	}
	var ViewState = class {
		shown;
		stream = 0;
		#apply;
		#calls = new Set();
		#base;
		#held = [];
		#arrivals = 0;
		#lastCall = 0;
		constructor(apply) {
			this.#apply = apply;
		}
		get heldBehind() {
			return this.#held.length > 0 ? this.#base?.number ?? 0 : void 0;
		}
		get needsNewStream() {
			const newest = this.#held.at(-1) ?? this.#base;
			if (newest?.stream !== this.stream) return false;
			return [...this.#calls].some((call) => call.reply && compare(newest, call) === "may have" && call.reply.version?.epoch !== newest.version?.epoch);
		}
		made(change, after) {
			const call = {
				number: ++this.#lastCall,
				change,
				after,
				isShown: false
			};
			if (change) {
				this.#calls.add(call);
				this.#settle();
			}
			return call;
		}
		sent(call) {
			call.sentAfter ??= this.#arrivals;
		}
		answered(call, version) {
			call.reply = {
				version,
				stream: this.stream
			};
			for (const later of version?.isExact ? this.#calls : []) if (later.number > call.number) later.after = version;
			this.#calls.add(call);
			this.#settle();
		}
		remove(call) {
			if (this.#calls.delete(call)) this.#settle();
		}
		opened() {
			this.stream++;
		}
		received(view, version) {
			this.#held.push({
				view,
				version,
				stream: this.stream,
				number: ++this.#arrivals
			});
			if (this.#held.length > maxHeldViews) this.#held.shift();
			this.#settle();
		}
		clear() {
			this.#base = void 0;
			this.#held = [];
			this.#settle();
		}
		stopHolding() {
			const newest = this.#held.at(-1);
			for (const call of this.#calls) if (newest && compare(newest, call) === "may have") call.change = void 0;
			this.#settle();
		}
		#isCertain(view) {
			for (const call of this.#calls) if (call.change && compare(view, call) === "may have") return false;
			return true;
		}
		#settle() {
			const released = this.#held.findLastIndex((view) => this.#isCertain(view)) + 1;
			const base = this.#base = this.#held.splice(0, released).at(-1) ?? this.#base;
			this.shown = base && this.#withChanges(base);
		}
		#withChanges(base) {
			let { view } = base;
			for (const call of this.#calls) if (call.reply && compare(base, call) === "has") {
				call.isShown = true;
				this.#calls.delete(call);
			} else if (call.change) {
				if (call.input !== view) [call.input, call.output] = [view, this.#apply(call.change, view)];
				if (call.output === void 0) call.change = void 0;
				else view = call.output;
			}
			return view;
		}
	};
	// src/live-view.ts
	const viewTimeout = 1e4, callbackTimeout = 1e3;
	const holdTimeout = 3e4;
	const noView = Object.freeze({
		view: void 0,
		error: void 0
	});
	var LiveView = class {
		store = {
			get: () => this.#snapshot,
			subscribe: (listener) => checked(listener) && this.#add(() => void listener(), {}, true)
		};
		owner;
		#connection;
		#room;
		#source;
		#name;
		#pending = new Map();
		#watches = new Set();
		#waits = new Set();
		#state = this.#createState();
		#snapshot = noView;
		#series;
		#stream;
		#error;
		#hold = {};
		#hasPlainViews = false;
		#isRefused = false;
		#revision = 0;
		constructor(connection, room, source) {
			this.#connection = connection;
			this.#room = room;
			this.#source = source;
			this.#name = source.name;
		}
		watch(onView, options) {
			return this.#add(onView, options, false);
		}
		made(open) {
			const runs = new Map([...this.#watches].flatMap(({ run }) => run ? [[run, run.isCalling]] : []));
			this.#pending.set(open, {
				call: this.#state.made(this.#source.changeIn(open.optimistic), open.after),
				runs
			});
		}
		sent(open) {
			const pending = this.#pending.get(open);
			if (pending) this.#state.sent(pending.call);
		}
		showChange(open) {
			if (this.#source.changeIn(open.optimistic)) this.#show({ isUrgent: true });
		}
		failed(open) {
			const pending = this.#take(open);
			if (pending) this.#state.remove(pending.call);
			this.#show({ isUrgent: true });
		}
		answered(open, age) {
			const pending = this.#take(open);
			if (!pending) return;
			this.#state.answered(pending.call, this.#hasPlainViews ? void 0 : open.reply.version);
			open.waits.push(new Promise((resolve) => this.#beginWait({
				...pending,
				resolve,
				timers: []
			}, viewTimeout - age)));
		}
		#take(open) {
			const pending = this.#pending.get(open);
			this.#pending.delete(open);
			return pending;
		}
		#createState() {
			return new ViewState((change, view) => this.#applyChange(change, view));
		}
		#add(callback, options, isStore) {
			const { onError } = options;
			const watch = {
				callback,
				onError,
				isStore,
				given: noView,
				revision: 0,
				draw: () => this.#draw(watch)
			};
			this.#watches.add(watch);
			this.#stream ??= new Stream(this.#connection, this.#name, {}, this.#createReader());
			this.#room.add(this);
			this.#stream.resume();
			const stopStatus = listenToStatus(this.#connection, this.#stream, options);
			const error = this.#error;
			queueMicrotask(() => {
				watch.draw();
				if (error && !isStore && this.#watches.has(watch)) report(onError, this.#name, error);
			});
			return () => {
				stopStatus();
				this.#watches.delete(watch);
				queueMicrotask(() => this.#watches.size === 0 ? this.#stop() : this.#endWaits());
			};
		}
		#createReader() {
			let view;
			return {
				isOfRoom: true,
				admit: this.#source.admit,
				open: () => {
					view = void 0;
					this.#hasPlainViews = false;
					this.#state.opened();
					this.#restartHold();
					if (this.#followSeries()) this.#show();
					return this.#source.invocation;
				},
				receive: (item) => {
					for (const watch of view === void 0 ? this.#watches : []) if (!watch.isStore) [watch.given, watch.revision] = [noView, 0];
					const { patch, version, isPlain } = readViewItem(item);
					view = applyPatch(view, patch);
					this.#hasPlainViews = isPlain;
					this.#error = void 0;
					this.#isRefused = false;
					this.#state.received(view, version);
					this.#show();
				},
				fail: (error) => {
					if (this.#stream?.condition.status === "refused") {
						this.#isRefused = true;
						this.#state.clear();
					}
					for (const wait of this.#waits) if (wait.call.reply.stream < this.#state.stream || this.#stream?.isTurnedAway) this.#endWait(wait);
					this.#setError(error);
					this.#report(error);
					if (this.#waits.size > 0) this.#stream?.reopen();
				},
				connectionFailed: ({ error, isUntold, isRefusal }) => {
					if (isRefusal) this.#setError(error);
					this.#report(error, isUntold);
				},
				abandon: () => this.#stop()
			};
		}
		#followSeries() {
			const series = this.#source.series?.();
			if (series === this.#series) return false;
			this.#series = series;
			this.#state.clear();
			return true;
		}
		#stop() {
			this.#stream?.stop();
			this.#stream = void 0;
			this.#source.release?.();
			for (const wait of this.#waits) this.#endWait(wait);
			if (this.#watches.size > 0) return clearTimeout(this.#hold.timer);
			this.#error = void 0;
			this.#isRefused = false;
			this.#room.remove(this);
			this.#pending.clear();
			this.#state = this.#createState();
			this.#show();
		}
		#setError(error) {
			this.#followSeries();
			if (error?.message !== this.#error?.message) this.#error = error;
			this.#show({ isUrgent: true });
		}
		#report(error, isUntold = () => true) {
			for (const { onError, isStore } of [...this.#watches]) if (!isStore && isUntold(onError)) report(onError, this.#name, error);
		}
		#applyChange(change, view) {
			try {
				const changed = change(view);
				if (changed === void 0 || isThenable(changed)) throw new TypeError("An optimistic function must return the new view, and cannot be async.");
				return frozenCopy(changed);
			} catch (error) {
				queueMicrotask(() => [...this.#watches].some((watch) => !watch.isStore) ? this.#report(error) : report(void 0, "an optimistic function", error));
				return;
			}
		}
		#show({ isUrgent = false } = {}) {
			const { shown: view, heldBehind } = this.#state;
			if (view !== this.#snapshot.view || this.#error !== this.#snapshot.error || this.#error && this.#series !== this.#snapshot.series) {
				const marks = {
					...this.#isRefused && { isRefused: true },
					...this.#series !== void 0 && { series: this.#series }
				};
				this.#snapshot = view === void 0 && !this.#error ? noView : Object.freeze({
					view,
					error: this.#error,
					...marks
				});
				this.#revision++;
			}
			if (heldBehind !== this.#hold.behind) this.#restartHold();
			for (const wait of this.#waits) if (wait.call.isShown) wait.revision ??= this.#revision;
			for (const watch of [...this.#watches].filter((each) => each.revision < this.#revision)) if (isUrgent) watch.draw();
			else (watch.isStore ? storePainter : painter).request(watch.draw);
			this.#endWaits();
			if (this.#state.needsNewStream) this.#stream?.reopen();
		}
		#restartHold() {
			clearTimeout(this.#hold.timer);
			const behind = this.#state.heldBehind;
			const expire = () => {
				if (this.#connection.state === "Connected") this.#state.stopHolding();
				this.#show();
			};
			this.#hold = {
				behind,
				timer: behind === void 0 ? void 0 : setTimeout(expire, holdTimeout)
			};
		}
		#draw(watch) {
			const { callback } = watch;
			while (!watch.run && watch.revision < this.#revision && this.#watches.has(watch)) {
				const snapshot = this.#snapshot;
				const isNews = watch.isStore ? snapshot !== watch.given : snapshot.view !== void 0 && snapshot.view !== watch.given.view;
				[watch.given, watch.revision] = [snapshot, this.#revision];
				if (!isNews) break;
				const run = watch.run = { isCalling: true };
				const running = guard(watch.onError, this.#name, () => callback(snapshot.view));
				run.isCalling = false;
				if (!running) watch.run = void 0;
				running?.then(() => {
					watch.run = void 0;
					painter.request(watch.draw);
				});
			}
			this.#endWaits();
		}
		#beginWait(wait, timeout) {
			const { call, runs } = wait;
			const version = call.reply?.version;
			this.#waits.add(wait);
			if (!this.#stream || this.#stream.isTurnedAway || !version && !call.change) this.#endWait(wait);
			else if (version && this.#stream.isDelaying) this.#stream.reopen();
			this.#show();
			if (!version) wait.resolve();
			if (!this.#waits.has(wait)) return;
			const expire = () => {
				this.#endWait(wait);
				this.#show({ isUrgent: true });
			};
			const skipRuns = () => {
				for (const run of runs.keys()) runs.set(run, true);
				this.#endWaits();
			};
			wait.timers.push(setTimeout(expire, timeout));
			if (runs.size > 0) wait.timers.push(setTimeout(skipRuns, callbackTimeout));
		}
		#endWaits() {
			for (const wait of this.#waits) {
				const { revision, runs } = wait;
				if (revision !== void 0 && [...this.#watches].every((watch) => watch.revision >= revision || runs.get(watch.run))) this.#endWait(wait);
			}
		}
		#endWait(wait) {
			const { call } = wait;
			this.#waits.delete(wait);
			for (const timer of wait.timers) clearTimeout(timer);
			if (!call.change || !call.reply?.version || !this.#stream || this.#state.shown === void 0) this.#state.remove(call);
			wait.resolve();
		}
	};
	// src/older.ts
	const maxFailedReads = 4;
	async function older(connection, room, options = {}) {
		const { before = null, limit = 50, timeout = defaultCommandTimeout, signal } = options;
		if (before !== null && !(Number.isSafeInteger(before) && before >= 0)) throw invalidArgument(new TypeError(`"before" must be a whole number from 0, but is ${JSON.stringify(before)}.`));
		if (!(Number.isInteger(limit) && limit >= 1 && limit <= 1e3)) throw invalidArgument(new TypeError(`"limit" must be a whole number from 1 to ${maxEntries}, but is ${JSON.stringify(limit)}.`));
		if (signal?.aborted) throw signal.reason;
		const name = `${room.type}.older`;
		let entries = [];
		let failures = 0;
		let resolve, reject;
		const ended = new Promise((...ends) => {
			[resolve, reject] = ends;
		});
		const stream = new Stream(connection, name, {}, {
			isOfRoom: true,
			isBrief: true,
			open() {
				entries = [];
				return olderStream(room, before, limit);
			},
			receive(item) {
				if (isEnd(item)) return resolve();
				const { number, value } = readHistoryItem(item, name);
				entries.push({
					number,
					value
				});
			},
			fail(error) {
				const passes = error.code === "unavailable" || error.code === "overloaded";
				if (stream.condition.status === "refused" || !passes && ++failures >= maxFailedReads) reject(error);
			},
			connectionFailed: ({ error, isRefusal }) => isRefusal && reject(error),
			abandon: reject
		});
		const timer = setTimeout(() => reject(commandError("The server is not available.", "unavailable", false, stream.condition.error)), timeout);
		const abort = () => reject(signal?.reason);
		try {
			signal?.addEventListener("abort", abort);
			stream.resume();
			await ended;
			return entries.reverse();
		} finally {
			stream.stop();
			clearTimeout(timer);
			signal?.removeEventListener("abort", abort);
		}
	}
	// src/presence.ts
	function presence(connection, room, onUsers, options = {}) {
		const { onError } = options;
		const name = `${room.type}.presence`;
		const users = new Set();
		const stream = new Stream(connection, name, options, {
			isOfRoom: true,
			open() {
				users.clear();
				return presenceStream(room);
			},
			receive({ joined, left }) {
				for (const user of left) users.delete(user);
				for (const user of joined) users.add(user);
				guard(onError, name, () => onUsers(Object.freeze([...users].sort())));
			},
			fail: (error) => report(onError, name, error)
		});
		stream.resume();
		return () => stream.stop();
	}
	// src/weak-cache.ts
	function createWeakCache() {
		const objects = new Map();
		const registry = globalThis.FinalizationRegistry && new FinalizationRegistry((key) => objects.get(key)?.deref() || objects.delete(key));
		return (key, create) => {
			const known = objects.get(key)?.deref();
			if (known) return known;
			const created = create();
			objects.set(key, registry ? new WeakRef(created) : { deref: () => created });
			registry?.register(created, key);
			return created;
		};
	}
	// src/query.ts
	const admittedOf = perConnection(() => new Set());
	function createQueries(connection, address, views, roomName) {
		const cached = createWeakCache();
		return (name, given = {}) => {
			if (typeof name !== "string") throw invalidArgument(new TypeError("The first argument must be the name of a query."));
			const input = normalized(`${address.type}.${name}`, given);
			return cached(JSON.stringify([name, input]), () => {
				const series = () => JSON.stringify([
					roomName,
					name,
					loginsOf(connection).greeting?.userTag
				]);
				const view = new LiveView(connection, views, {
					...createSource(connection, address, name, input),
					series
				});
				return view.owner = {
					input,
					watch: (onResult, options = {}) => view.watch(checked(onResult), options),
					view: view.store,
					series: {
						get: series,
						subscribe: (listener) => monitorOf(connection).listen(() => listener())
					}
				};
			});
		};
	}
	function normalized(subject, input) {
		const sorted = (_, value) => typeof value !== "object" || value === null || Array.isArray(value) ? Object.freeze(value) : Object.freeze(Object.fromEntries(Object.entries(value).sort(([one], [other]) => one < other ? -1 : 1)));
		try {
			checkInputs([input]);
			return JSON.parse(JSON.stringify(input), sorted);
		} catch (error) {
			throw unserializable(subject, false, error);
		}
	}
	function createSource(connection, address, name, input) {
		const admitted = admittedOf(connection);
		let place = {};
		let tooLarge, tooMany;
		return {
			name: `${address.type}.${name}`,
			invocation: queryStream(address, name, input),
			changeIn({ ofQueries }) {
				const change = ofQueries.get(name);
				return change && ((result) => change(result, input));
			},
			admit({ maxCallBytes, maxQueries }) {
				if (admitted.has(place)) return void 0;
				if (admitted.size >= maxQueries) return tooMany ??= reconnecting(withCode(new Error(`This page watches ${maxQueries} queries, which is the limit.`), "overloaded"));
				if (maxCallBytes !== null && isLargerThan(maxCallBytes, callArguments(address, name, input))) return tooLarge ??= refused(withCode(new Error("This is too large to send."), "too-large"));
				admitted.add(place);
			},
			release() {
				const left = place;
				place = {};
				queueMicrotask(() => admitted.delete(left) && monitorOf(connection).changed());
			}
		};
	}
	// src/room-views.ts
	var RoomViews = class {
		owner;
		#watched = new Set();
		#calls = new Set();
		#lastReply;
		add(view) {
			if (this.#watched.has(view)) return;
			this.#watched.add(view);
			for (const call of this.#calls) {
				view.made(call);
				if (call.isSent) view.sent(call);
				if (call.reply) view.answered(call, performance.now() - call.reply.at);
			}
		}
		remove(view) {
			this.#watched.delete(view);
		}
		async call(send, optimistic) {
			const call = {
				optimistic,
				after: this.#lastReply,
				isSent: false,
				waits: []
			};
			this.#calls.add(call);
			this.#tell((view) => view.made(call));
			const replied = send(() => {
				call.isSent = true;
				this.#tell((view) => view.sent(call));
			});
			this.#tell((view) => view.showChange(call));
			let reply;
			try {
				reply = await replied;
			} catch (error) {
				this.#calls.delete(call);
				this.#tell((view) => view.failed(call));
				throw error;
			}
			this.#lastReply = reply.version;
			call.reply = {
				version: reply.version,
				at: performance.now()
			};
			this.#tell((view) => view.answered(call, 0));
			for (const wait of call.waits) await wait;
			this.#calls.delete(call);
			return reply.value;
		}
		#tell(action) {
			[...this.#watched].forEach(action);
		}
	};
	// src/room.ts
	function optimisticIn(options) {
		const { optimistic, optimisticQueries = {} } = options ?? {};
		const isChange = (change) => change === void 0 || typeof change === "function";
		if (!isChange(optimistic)) throw invalidArgument(new TypeError("\"optimistic\" must be a function."));
		if (typeof optimisticQueries !== "object" || optimisticQueries === null || !Object.values(optimisticQueries).every(isChange)) throw invalidArgument(new TypeError("\"optimisticQueries\" must be an object with a function for each name of a query."));
		return {
			ofView: optimistic,
			ofQueries: new Map(Object.entries(optimisticQueries))
		};
	}
	function createRoom(connection, address) {
		const views = new RoomViews();
		const view = new LiveView(connection, views, {
			name: `${address.type}.watch`,
			invocation: viewStream(address),
			changeIn: ({ ofView }) => ofView
		});
		const lane = new Lane();
		const room = {
			watch: (onView, options = {}) => view.watch(checked(onView), options),
			view: view.store,
			query: createQueries(connection, address, views, lane.name),
			follow: (onEntry, options) => followRoom(connection, address, checked(onEntry), options),
			older: (options) => older(connection, address, options),
			presence: (onUsers, options) => presence(connection, address, checked(onUsers), options),
			async call(name, input = {}, options) {
				if (typeof name !== "string") throw invalidArgument(new TypeError("The first argument must be the name of a call."));
				const optimistic = optimisticIn(options);
				const prepared = prepareCommand(connection, `${address.type}.${name}`, callArguments(address, name, input), options);
				try {
					return await views.call((onSend) => queueOf(connection).run(prepared, lane, onSend).then(readCallReply), optimistic);
				} catch (error) {
					throw error === prepared.signal?.reason ? error : withCode(error, "refused");
				}
			}
		};
		views.owner = lane.owner = room;
		return room;
	}
	// src/start.ts
	const retryForever = Object.freeze({ nextRetryDelayInMilliseconds({ previousRetryCount, elapsedMilliseconds, retryReason }) {
		if (previousRetryCount === 0) noteLoss();
		else reportFailedReconnect(Date.now() - elapsedMilliseconds, retryReason);
		return delayAfter(previousRetryCount);
	} });
	async function startWithRetry(connection, options = {}) {
		const { onError, signal } = options;
		const monitor = monitorOf(connection);
		for (let failures = 0; connection.state !== "Connected"; failures++) {
			signal?.throwIfAborted();
			try {
				if (connection.state === "Disconnected") {
					await connection.start();
					break;
				}
			} catch (error) {
				if (isFinalClose(error)) {
					monitor.onError = onError;
					monitor.closed(isClosedByServer(error) ? error : void 0);
					return;
				}
				monitor.attemptFailed(error);
				if (markDenial(error)) throw error;
				if (!signal?.aborted) report(onError, "start", error);
			}
			await new Promise((resolve) => setTimeout(resolve, delayAfter(failures)));
		}
		monitor.onError = onError;
		loginsOf(connection).current();
	}
	// src/rooms.ts
	function connectRooms(url, options = {}) {
		const { onError, confirmUnload = true, signalR = globalThis.signalR, ...urlOptions } = options;
		if (typeof signalR?.HubConnectionBuilder !== "function") throw new Error("connectRooms needs Microsoft's SignalR client. Install @microsoft/signalr, or load /clusteractors/signalr.js first.");
		const { connection, unusable } = buildConnection(signalR.HubConnectionBuilder, url, urlOptions);
		const queue = queueOf(connection);
		queue.confirmUnload = confirmUnload;
		queue.onActivity = createCookieRenewal(() => connection.baseUrl, urlOptions);
		const monitor = monitorOf(connection);
		monitor.onError = onError;
		monitor.isManaged = true;
		const closing = new AbortController();
		let timer;
		const start = () => startWithRetry(connection, {
			onError,
			signal: closing.signal
		}).catch(() => {
			if (!closing.signal.aborted) timer = setTimeout(start, maxRetryWindow);
		});
		const rooms = roomsOf(connection);
		if (unusable) monitor.end(unusable);
		else start();
		return {
			...rooms,
			connection,
			close() {
				closing.abort();
				clearTimeout(timer);
				monitor.end();
				return connection.stop();
			}
		};
	}
	function buildConnection(Builder, url, options) {
		const build = (address) => new Builder().withUrl(address, withConnectTimeout(options)).withAutomaticReconnect(retryForever).build();
		try {
			return { connection: build(url) };
		} catch (cause) {
			if (!needsPage(cause)) throw cause;
			const unusable = new Error(`The address "${url}" is relative, which works only in a page. Pass connectRooms one that begins with http.`, { cause });
			return {
				connection: build("http://unused.invalid/"),
				unusable
			};
		}
	}
	const clientOf = perConnection((connection) => {
		loginsOf(connection).expectRooms();
		return {
			get: createRoomCache(connection),
			status: createStatusStore(connection)
		};
	});
	function roomsOf(connection) {
		checkConnection(connection);
		return clientOf(connection);
	}
	function createRoomCache(connection) {
		const cached = createWeakCache();
		return (type, id = null) => {
			if (typeof type !== "string") throw new TypeError("The first argument must be the name of a room type.");
			if (id !== null && typeof id !== "string") throw new TypeError(`The id of the room ${type} must be a string, but its type is ${typeof id}.`);
			return cached(JSON.stringify([type, id]), () => createRoom(connection, {
				type,
				id
			}));
		};
	}
	// src/watch.ts
	function watch(connection, method, args, onView, options = {}) {
		checkStreamArguments(connection, args, onView);
		const { onError } = options;
		let view, undrawn;
		let isDrawing = false, isStopped = false;
		function draw() {
			if (undrawn === void 0 || isDrawing || isStopped) return;
			const newest = undrawn;
			undrawn = void 0;
			const drawing = guard(onError, method, () => onView(newest));
			isDrawing = drawing !== void 0;
			drawing?.then(() => {
				isDrawing = false;
				painter.request(draw);
			});
		}
		const stream = new Stream(connection, method, options, {
			open() {
				view = void 0;
				return [method, ...args];
			},
			receive(item) {
				undrawn = view = applyPatch(view, readPatch(item));
				painter.request(draw);
			},
			fail: (error) => report(onError, method, error)
		});
		stream.resume();
		return () => {
			isStopped = true;
			stream.stop();
		};
	}
	// src/script.ts
	Object.assign(globalThis, { ClusterActors: { ...__exportAll({
		command: () => command,
		connectRooms: () => connectRooms,
		follow: () => follow,
		retryForever: () => retryForever,
		roomsOf: () => roomsOf,
		startWithRetry: () => startWithRetry,
		watch: () => watch,
		watchStatus: () => watchStatus,
		withConnectTimeout: () => withConnectTimeout
	}) } });
})();
