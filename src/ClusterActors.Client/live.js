// Keeps a page up to date with a room, through Microsoft's SignalR client (@microsoft/signalr).
//
//   const chat = ClusterActors.connectRooms("/rooms").get("chat", id);
//   chat.watch(view => render(view));
//   chat.follow(line => append(line));
//   await chat.call("Say", { text });
//
// That is for a hub of MapRoomHub. The functions watch, follow and command do the same on a connection to a hub of your own.
//
// This file needs no build step. The npm package exports the same functions, and clusteractors.d.mts documents them. Times are in ms.
globalThis.ClusterActors = (() => {
  "use strict";

  // Connecting

  // A retry waits for a random part of a window that doubles after each failure. A stream that lasted for stableTime resets it.
  const minWindow = 500, maxWindow = 5000, stableTime = 5000;

  // The time to open a transport doubles after each timeout, so that a slow network connects too.
  const minOpenTimeout = 5000, maxOpenTimeout = 40000;

  // This leaves a proxy the time to try a second instance.
  const requestTimeout = 10000;

  // A server sends a ping after 15 to 16 seconds of silence. SignalR's default waits for two of them.
  const defaultServerTimeout = 30000, serverTimeout = 20000;

  const delayAfter = failures => Math.random() * Math.min(maxWindow, minWindow * 2 ** failures);

  const retryForever = Object.freeze({
    nextRetryDelayInMilliseconds({ previousRetryCount, elapsedMilliseconds, retryReason }) {
      if (previousRetryCount === 0) lastLossAt = Date.now();
      else for (const monitor of monitorsLostAt(Date.now() - elapsedMilliseconds)) monitor.attemptFailed(retryReason);
      return delayAfter(previousRetryCount);
    },
  });

  async function startWithRetry(connection, { onError, signal } = {}) {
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
          monitor.closed(isClosedByServer(error) ? error : undefined);
          return;
        }
        monitor.attemptFailed(error);
        if (isDenial(error)) throw error;
        if (!signal?.aborted) report(onError, "start", error);
      }
      await new Promise(resolve => setTimeout(resolve, delayAfter(failures)));
    }
    monitor.onError = onError;

    // The first command then knows its user, even if the connection is dead by that time.
    loginsOf(connection).current();
  }

  const isClosedByServer = error => /^Server returned an error on close/.test(error?.message);

  // If a close arrives together with the handshake, start() fails and onclose is not called. These are SignalR's words for an exception of
  // OnConnectedAsync, and for Context.Abort() or stop().
  const isFinalClose = error => /^(Server returned an error on close: Connection closed with an error|The connection was stopped before the hub handshake)/
    .test(error?.message);

  // Gives an error the statusCode 401 or 403 if it has one. SignalR keeps the status of a failed negotiation only in the message.
  function isDenial(error) {
    const statusCode = isClosedByServer(error) ? undefined : /Status code '(401|403)'/.exec(error?.message)?.[1];
    if (statusCode) Object.assign(error, { statusCode: Number(statusCode), code: statusCode === "401" ? "unauthorized" : "forbidden" });
    return statusCode !== undefined;
  }

  // Gives an error a code, unless it has one. SignalR can also fail with a text.
  function withCode(error, code) {
    if (code && Object(error) === error && typeof error.code !== "string") Reflect.set(error, "code", code);
    return error;
  }

  const isUnknownMethod = error => /^Failed to invoke '[^']*' due to an error on the server\. HubException: Method does not exist\.$/.test(error?.message);

  function withConnectTimeout(options = {}) {
    if (typeof options !== "object" || options === null) throw new TypeError("The argument must be an object with the options of withUrl.");

    // In Node.js, SignalR loads packages whose classes can send headers. The built-in ones must not take their place.
    const builtIn = typeof process !== "undefined" && process.release?.name === "node" ? {} : globalThis;
    return {
      timeout: requestTimeout,
      ...options,
      accessTokenFactory: limitToken(options.accessTokenFactory, options.timeout || requestTimeout),
      WebSocket: limitOpening(options.WebSocket ?? builtIn.WebSocket, socket => socket.close()),
      EventSource: limitOpening(options.EventSource ?? builtIn.EventSource, source => {
        source.close();
        source.onerror?.(new Event("error"));
      }),
    };
  }

  // SignalR waits for a token without a limit, and a request for one can hang in the same outage as the connection.
  function limitToken(getToken, timeout) {
    return getToken && (async () => {
      let timer;
      const expiry = new Promise((_, reject) => {
        timer = setTimeout(() => reject(new Error(`accessTokenFactory has not returned a token within ${timeout / 1000} s.`)), timeout);
      });
      try {
        return await Promise.race([getToken(), expiry]);
      } finally {
        clearTimeout(timer);
      }
    });
  }

  function limitOpening(Transport, abort) {
    let timeout = minOpenTimeout;
    return Transport && class extends Transport {
      constructor(...args) {
        super(...args);
        const timer = setTimeout(() => {
          // Version 7 of the package ws removes the listeners below when SignalR sets its own.
          if (this.readyState > 0) return void (timeout = minOpenTimeout);
          timeout = Math.min(2 * timeout, maxOpenTimeout);
          abort(this);
        }, timeout);
        this.addEventListener("error", () => clearTimeout(timer));
        this.addEventListener("open", () => {
          clearTimeout(timer);
          timeout = minOpenTimeout;
        });
      }
    };
  }

  // The status

  // A HubConnection has no event for start(), so its state is checked at this interval while it is not connected.
  const stateInterval = 100;

  const monitors = new WeakMap();

  // SignalR shows a failed reconnect only to the retry policy, and does not name the connection. The time of the loss identifies it.
  // Connections that were lost in the same millisecond all get the failure, until they are connected.
  const lossTimes = new Map();
  const maxClockGap = 100;
  let lastLossAt;

  function monitorsLostAt(time) {
    const gaps = [...lossTimes].map(([monitor, lostAt]) => ({ monitor, gap: Math.abs(lostAt - time) }));
    const smallest = gaps.reduce((least, { gap }) => Math.min(least, gap), maxClockGap);
    return gaps.filter(({ gap }) => gap <= smallest + 1).map(({ monitor }) => monitor);
  }

  function monitorOf(connection) {
    if (!monitors.has(connection)) monitors.set(connection, new Monitor(connection));
    return monitors.get(connection);
  }

  const live = { status: "live" };
  const reconnecting = error => ({ status: "reconnecting", error: withCode(error, "unavailable") });
  const refused = error => ({ status: "refused", error: withCode(error, "refused") });

  // Knows the streams of a connection. It opens them when there is a connection, and combines their conditions into one status.
  class Monitor {
    streams = new Set();
    listeners = new Set();

    // The callback of startWithRetry.
    onError;

    // Whether this connection's hub takes one call at a time without an upload, which costs it less.
    mayGoAlone = false;

    // Whether connectRooms starts the connection. A further attempt then does not end a denial.
    isManaged = false;

    // Whether the page has closed the connection for good.
    isEnded = false;

    #connection;
    #outage = reconnecting();
    #timer;
    #isUpdateDue = false;

    constructor(connection) {
      this.#connection = connection;
      if (connection.serverTimeoutInMilliseconds === defaultServerTimeout) connection.serverTimeoutInMilliseconds = serverTimeout;
      connection.onreconnecting?.(error => {
        if (lastLossAt !== undefined) lossTimes.set(this, lastLossAt);
        lastLossAt = undefined;
        this.mayGoAlone = false;
        this.#setOutage(reconnecting(error));
        if (isClosedByServer(error)) this.#report(error);
      });
      connection.onreconnected?.(() => {
        lossTimes.delete(this);
        this.changed();
      });
      connection.onclose?.(error => this.closed(error));
    }

    closed(error) {
      lossTimes.delete(this);
      this.mayGoAlone = false;
      this.#setOutage(refused(withCode(error ?? new Error("The connection is closed."), "closed")));
      if (error) this.#report(error);
    }

    end() {
      this.closed();
      this.isEnded = true;
      for (const stream of this.streams) stream.abandon(this.#outage.error);
    }

    // A denial is reported once, and stays the status until an attempt succeeds.
    attemptFailed(error) {
      const wasDenied = this.#outage.error?.statusCode !== undefined && this.#outage.status === "refused";
      if (isDenial(error)) {
        this.#setOutage(refused(error));
        if (!wasDenied) this.#report(error);
      } else if (!wasDenied) {
        this.#setOutage(reconnecting(error));
      }
    }

    changed() {
      if (this.#isUpdateDue) return;
      this.#isUpdateDue = true;
      queueMicrotask(() => this.#update());
    }

    #setOutage(outage) {
      if (!this.isEnded) this.#outage = outage;
      this.changed();
    }

    // Each callback gets the error once, also if several streams share it.
    #report(error) {
      if (this.isEnded) return;
      const told = new Set();
      const isUntold = callback => !told.has(callback) && told.add(callback);
      for (const stream of this.streams) stream.connectionFailed(error, isUntold, this.#outage.status === "refused");
      if (this.onError && isUntold(this.onError)) report(this.onError, "the connection", error);
    }

    #update() {
      this.#isUpdateDue = false;
      clearTimeout(this.#timer);
      const state = this.isEnded ? "Disconnected" : this.#connection.state;
      if (state === "Connected" || (state === "Connecting" && this.#outage.status === "refused" && !this.isManaged)) this.#outage = reconnecting();
      if (state === "Connected") {
        for (const stream of this.streams) stream.resume();
      } else if (this.isEnded) {
        for (const stream of this.streams) stream.abandon(this.#outage.error);
      } else if (this.streams.size + this.listeners.size > 0) {
        this.#timer = setTimeout(() => this.#update(), stateInterval);

        // A stopped connection must not keep Node.js running.
        if (state === "Disconnected") this.#timer.unref?.();
      }

      const outage = state === "Connected" ? undefined : this.#outage;
      const conditions = [...this.streams].filter(stream => stream.isLasting).map(stream => stream.condition);
      const worst = outage
        ?? conditions.find(each => each.status === "refused") ?? conditions.find(each => each.error) ?? conditions.find(each => each !== live) ?? live;
      for (const listener of this.listeners) listener(worst, outage);
    }
  }

  function watchStatus(connection, onStatus, { onError } = {}) {
    checkConnection(connection);
    if (typeof onStatus !== "function") throw new TypeError("The second argument must be a function.");
    return listenToStatus(connection, undefined, { onStatus, onError });
  }

  // Reports the status of one stream, or without a stream that of all.
  function listenToStatus(connection, stream, { onStatus, onError }) {
    if (!onStatus) return () => {};
    const monitor = monitorOf(connection);
    let shown;
    const listener = (worst, outage) => {
      const { status, error } = outage ?? stream?.condition ?? worst;
      if (status === shown?.status && error?.message === shown.error?.message) return;
      shown = { status, error };
      guard(onError ?? monitor.onError, "watchStatus", () => onStatus(status, error));
    };
    monitor.listeners.add(listener);
    monitor.changed();
    return () => void monitor.listeners.delete(listener);
  }

  // Streams

  // SignalR has these words for an exception that the hub has not meant for its client. Any other error of the server is a refusal.
  const isUnexpected = error =>
    /^An (unexpected error occurred invoking '[^']*' on the server|error occurred on the server while streaming results)\.(?! HubException: )/
      .test(error?.message);

  const otherHistory = "other-history";

  // The server ends the message of a stream's error with its code.
  const withStreamCode = error => withCode(error, / \(([\w.-]{1,64})\)$/.exec(error?.message)?.[1] ?? (isUnknownMethod(error) ? "not-offered" : undefined));

  // A page can open its stream before the one-way call that admits its user has arrived. So the first such refusal gets a second chance.
  const isForbidden = error => / \(forbidden\)$/.test(error?.message);
  const admissionDelay = 500;

  // An instance that has no capacity for a stream gets this pause in addition to the usual one.
  const isOverloaded = error => / \(overloaded\)$/.test(error?.message);
  const overloadDelay = 1000;

  // Keeps one stream open whenever there is a connection and its reader has room.
  class Stream {
    condition = reconnecting();

    #connection;
    #monitor;
    #method;
    #onError;
    #reader;
    #phase = "waiting"; // for a connection. The others are "open", "paused" until the reader is idle, "delaying" and "stopped".
    #subscription;
    #timer;
    #failures = 0;
    #mayAwaitAdmission = true;
    #stopStatus;

    // The reader has open(), which returns the method and its arguments, receive(item) and fail(error). These members are optional:
    // - isFull() and isIdle() pause the stream. With mayBeSilent, it is live without an item.
    // - recover(error) returns true if the next stream can be opened immediately.
    // - complete() takes the end of a stream that does not last. Such a stream is no part of the status.
    // - connectionFailed(error, isUntold, isRefusal) replaces fail for the errors of the connection.
    // - abandon(error) is called when the page has closed the connection for good.
    constructor(connection, method, { onError, onStatus }, reader) {
      this.#connection = connection;
      this.#monitor = monitorOf(connection);
      this.#method = method;
      this.#reader = reader;
      this.#onError = onError;
      this.#stopStatus = listenToStatus(connection, this, { onError, onStatus });
      this.#monitor.streams.add(this);
      this.#monitor.changed();
    }

    get isLasting() {
      return !this.#reader.complete;
    }

    get isDelaying() {
      return this.#phase === "delaying";
    }

    // Replaces the stream, or ends the pause after its failure.
    reopen() {
      this.#close("waiting");
      this.resume();
    }

    resume() {
      if (this.#phase === "paused" && this.#reader.isIdle()) this.#phase = "waiting";
      if (this.#phase !== "waiting" || this.#connection.state !== "Connected" || this.#reader.isFull?.()) return;
      this.#phase = "open";
      this.#timer = setTimeout(() => {
        this.#failures = 0;
        this.#mayAwaitAdmission = false;
        if (this.#reader.mayBeSilent) this.#setCondition(live);
      }, stableTime);
      if (this.#reader.mayBeSilent && !this.condition.error) this.#setCondition(live);

      // A closed stream can still deliver the items that have already arrived.
      const subscription = this.#subscription = {};
      const whileOpen = handle => argument => {
        try {
          if (this.#subscription === subscription) handle(argument);
        } catch (error) {
          this.#end(error?.code === otherHistory ? refused(error) : reconnecting(withCode(error, "failed")));
        }
      };
      whileOpen(() => {
        subscription.source = this.#connection.stream(...this.#reader.open()).subscribe({
          next: whileOpen(item => this.#receive(item)),
          error: whileOpen(error => {
            subscription.source = undefined;
            withStreamCode(error);
            this.#end(isUnexpected(error) || isOverloaded(error) ? reconnecting(withCode(error, "failed")) : { status: "refused", error });
          }),
          complete: whileOpen(() => {
            subscription.source = undefined;
            if (this.#reader.complete) this.#reader.complete();
            else this.#end(reconnecting(new Error(`The server ended the stream of ${this.#method}.`)));
          }),
        });
      })();
    }

    connectionFailed(error, isUntold, isRefusal) {
      this.#setCondition(reconnecting(error));
      if (this.#reader.connectionFailed) this.#reader.connectionFailed(error, isUntold, isRefusal);
      else if (isUntold(this.#onError)) this.#reader.fail(error);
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

    #receive(item) {
      this.#mayAwaitAdmission = false;
      this.#reader.receive(item);
      this.#setCondition(live);

      // SignalR cannot slow a stream down, so it is closed until the reader has caught up.
      if (this.#reader.isFull?.()) this.#close("paused");
    }

    #end(condition) {
      this.#close("delaying");

      // SignalR ends the streams of a lost connection just before it changes the state. That is not a failure of the stream.
      queueMicrotask(() => {
        if (this.#phase !== "delaying") return;
        if (this.#connection.state !== "Connected") {
          this.#failures = 0;
          if (this.condition === live) this.#setCondition(reconnecting());
          this.#wait();
        } else if (this.#reader.recover?.(condition.error)) {
          // A busy history is trimmed again while the reader waits, so only a series of refusals is delayed.
          this.#delay(this.#failures++ < 3 ? 0 : delayAfter(0));
        } else if (this.#mayAwaitAdmission && isForbidden(condition.error)) {
          this.#mayAwaitAdmission = false;
          if (this.condition === live) this.#setCondition(reconnecting());
          this.#delay(admissionDelay);
        } else {
          withCode(condition.error, "refused");
          this.#setCondition(condition);
          this.#delay(delayAfter(this.#failures++) + (isOverloaded(condition.error) ? overloadDelay : 0));
          this.#reader.fail(condition.error);
        }
      });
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
      this.#subscription?.source?.dispose();
      this.#subscription = undefined;
    }

    #setCondition(condition) {
      if (condition === this.condition) return;
      this.condition = condition;
      this.#monitor.changed();
    }
  }

  // Views

  // Drawing may take about half of the thread's time. In the other half, the patches that have arrived are applied without being drawn.
  const minPause = 10, maxPause = 250;

  const painter = {
    due: new Set(),
    debt: 0,
    idleSince: 0,
    isPausing: false,

    request(draw) {
      this.due.add(draw);
      if (!this.isPausing) this.drawAll();
    },

    drawAll() {
      const startedAt = performance.now();
      const draws = [...this.due];
      this.due.clear();
      for (const draw of draws) draw();
      const endedAt = performance.now();
      this.debt = Math.min(maxPause, Math.max(0, this.debt - (startedAt - this.idleSince)) + endedAt - startedAt);
      this.idleSince = endedAt;
      this.isPausing = this.debt >= minPause;
      if (this.isPausing) setTimeout(() => this.drawAll(), this.debt);
    },
  };

  function watch(connection, method, args, onView, { onError, onStatus } = {}) {
    checkArguments(connection, args, onView);
    let view, undrawn, isDrawing = false, isStopped = false;

    function draw() {
      if (undrawn === undefined || isDrawing || isStopped) return;
      const newest = undrawn;
      undrawn = undefined;
      const drawing = guard(onError, method, () => onView(newest));
      isDrawing = drawing !== undefined;
      drawing?.then(() => {
        isDrawing = false;
        painter.request(draw);
      });
    }

    const stream = new Stream(connection, method, { onError, onStatus }, {
      open() {
        view = undefined;
        return [method, ...args];
      },
      receive(item) {
        // With MessagePack, the patch is a JSON text inside an object.
        undrawn = view = applyPatch(view, typeof item?.Json === "string" ? JSON.parse(item.Json) : item);
        painter.request(draw);
      },
      fail: error => report(onError, method, error),
    });
    stream.resume();
    return () => {
      isStopped = true;
      stream.stop();
    };
  }

  // Histories

  // The number of entries that can wait for a slow callback, and the largest value of the option "last".
  const maxBacklog = 1000, maxLast = 1000;

  // A kind is missing, a name in any casing, or an index of this list.
  const changeKinds = ["appended", "replaced", "erased"];

  const trimNotice = /(?:^| HubException: )The history .*begins at entry (\d+)\.(?: The earlier entries were trimmed\.)?(?: \(trimmed\))?$/;

  function parseChange(item, method) {
    const members = Object.entries(item ?? {}).map(([name, member]) => [name.toLowerCase(), member]);
    const { number, kind = 0, value, historyid, roomtag } = Object.fromEntries(members);
    if (!Number.isSafeInteger(Number(number))) throw new Error(`An item has no number. ${method} must return the result of WatchHistoryAsync.`);
    return { number: Number(number), kind: changeKinds[kind] ?? String(kind).toLowerCase(), value, historyId: historyid, roomTag: roomtag };
  }

  function follow(connection, method, args, onValue, { after = 0, last, onReplaced, onErased, onTrimmed, onError, onStatus } = {}) {
    checkArguments(connection, args, onValue);
    if (!Number.isSafeInteger(after) || after < 0) throw new TypeError(`"after" must be a whole number from 0, but is ${JSON.stringify(after)}.`);
    if (last !== undefined && !(Number.isInteger(last) && last >= 1 && last <= maxLast))
      throw new TypeError(`"last" must be a whole number from 1 to ${maxLast}, but is ${JSON.stringify(last)}.`);

    // The last argument of the hub method: the last number seen, 0 for the oldest entry, or the negative count of the newest ones.
    let position = after === 0 && last ? -last : after;

    // The history that the page has entries of, and its room.
    let history, room;

    // Edits do not count against the backlog, because the next stream would send them all again. Only the newest of each entry waits.
    let edits = new Map(), waitingEdits = 0;
    const backlog = [];
    let isCalling = false, isStopped = false;

    // Runs the callbacks one at a time, and waits for those that return a promise.
    async function enqueue(callback) {
      backlog.push(callback);
      if (isCalling) return;
      isCalling = true;
      while (backlog.length > 0 && !isStopped) {
        const running = guard(onError, method, backlog.shift());
        if (running) await running;
      }
      isCalling = false;
      stream.resume();
    }

    function enqueueEdit(number, callback) {
      const waiting = edits;
      const isWaiting = waiting.has(number);
      waiting.set(number, callback);
      if (isWaiting) return;
      waitingEdits++;
      enqueue(() => {
        const newest = waiting.get(number);
        waiting.delete(number);
        waitingEdits--;
        return newest();
      });
    }

    // A page that cannot clear its list continues only in the same room, and from the start of the new history.
    function enterHistory(historyId, roomTag) {
      const isSameRoom = Boolean(roomTag) && roomTag === room;
      const mayContinue = isSameRoom && position <= 0 && !onTrimmed;
      if (historyId !== (history ?? historyId) && !mayContinue) {
        const message = isSameRoom
          ? `The history of ${method} was deleted, and begins again. Pass onTrimmed to clear the old entries.`
          : `${method} gives another history than before, as after a change of the login. Reload, or pass onTrimmed to continue.`;
        throw Object.assign(new Error(message), { code: otherHistory, isSameRoom });
      }
      [history, room] = [historyId, roomTag ?? room];
    }

    const fail = error => enqueue(() => report(onError, method, error));
    const stream = new Stream(connection, method, { onError, onStatus }, {
      mayBeSilent: true,
      isFull: () => backlog.length - waitingEdits >= maxBacklog,
      isIdle: () => !isCalling,
      open: () => [method, ...args, position],
      receive(item) {
        const { number, kind, value, historyId, roomTag } = parseChange(item, method);
        if (historyId) enterHistory(historyId, roomTag);
        if (kind === "replaced") enqueueEdit(number, () => onReplaced?.(value, number));
        if (kind === "erased") enqueueEdit(number, () => onErased?.(number));
        if (kind !== "appended" || number <= position) return;
        position = number;
        enqueue(() => onValue(value, number));
      },
      recover(error) {
        if (error?.code === otherHistory && onTrimmed) {
          [position, history, edits] = [last ? -last : 0, undefined, new Map()];
          enqueue(() => onTrimmed(1));
          return true;
        }
        if (error?.isSameRoom) {
          [position, edits] = [last ? -last : 0, new Map()];
          fail(error);
          return true;
        }
        const first = Number(trimNotice.exec(error?.message)?.[1]);
        if (!(first > 0)) return false;

        // The callback learns that the history has begun again.
        if (onTrimmed && first <= position) history = undefined;

        // A busy history soon trims that entry too, so the server chooses the oldest one.
        position = 0;
        edits = new Map();
        if (onTrimmed) enqueue(() => onTrimmed(first));
        else fail(error);
        return true;
      },
      fail,
    });
    stream.resume();
    return () => {
      isStopped = true;
      stream.stop();
    };
  }

  // Commands

  // A room remembers a key for 10 minutes by default, and for a day at most.
  const defaultCommandTimeout = 120000, maxCommandTimeout = 12 * 3600000;
  const maxCommandsInFlight = 32, maxCommands = 10000;

  // Further places are only for the first call of each room, so that the calls to a lost room cannot take them all. The hub has the same limit.
  const maxCallsInFlight = 64;

  // An unexpected exception may come from an instance that is stopping. One that keeps coming is a bug, and must not hold up the others.
  const maxFaults = 4;

  const outcomeUnknown = "outcome-unknown";
  const commandQueues = new WeakMap();

  const commandError = (message, code, mayHaveHappened, cause) => Object.assign(new Error(message, { cause }), { code, mayHaveHappened });

  const unserializable = (method, mayHaveHappened, cause) =>
    commandError(`${method}: an argument cannot be serialized. ${cause?.message ?? cause}`, "invalid-argument", mayHaveHappened, cause);

  // A refusal is a prefix, the application's reason, and an ending with its code.
  const refusalPrefix = /^An (?:error occurred invoking the command|unexpected error occurred invoking '[^']*' on the server)\. HubException: /;
  const refusalParts = /^(?<reason>.*?)(?: \((?<code>[\w.-]{1,64})?(?:; may have happened)?\))?$/s;
  const noResult = "The room has given no result. (outcome-unknown)";

  // Any error that begins like this proves that its attempt has changed nothing.
  const proof = "An unexpected error occurred invoking 'a command that has changed nothing' on the server.";

  // SignalR has these words for a method that it has not run.
  const isNotInvoked = error => /^(Failed to invoke|The client attempted to invoke the streaming) '/.test(error.message);

  // SignalR closes the connection with these words when it cannot read a message, such as one that is too large. A proxy has a status for that.
  const isUnreadable = error => /^Server returned an error on close: Connection closed with an error/.test(error.message) || error.statusCode === 413;

  const noOutcome = { kind: "no outcome" };

  // Tells what the error of an invocation means for its command. The .NET client has the same rules, and both pass command-histories.json.
  function failureOf(error, connection) {
    if (!(error instanceof Error)) return noOutcome;
    const prefix = refusalPrefix.exec(error.message);
    const text = error.message.slice(prefix?.[0].length);
    const hasProof = error.message.startsWith(proof);
    if (prefix && text === noResult) return { ...noOutcome, hasProof };
    if (isUnexpected(error) || isUnreadable(error)) return { kind: "fault", hasProof };
    if (!prefix && (connection.state !== "Connected" || isClosedByServer(error))) return noOutcome;

    // Any other error may be that of a request of the transport.
    if (!prefix && !isNotInvoked(error)) return noOutcome;
    const { reason, code } = refusalParts.exec(text).groups;
    return { kind: "refusal", reason, code, hasProof: hasProof || isNotInvoked(error) };
  }

  // Returns the reason of a signal with mayHaveHappened. Commands that share a signal share its reason, so it stays true once it is.
  function abortError(reason, mayHaveHappened) {
    const isMarked = Object(reason) === reason && Reflect.set(reason, "mayHaveHappened", mayHaveHappened || reason.mayHaveHappened === true);
    return isMarked ? reason : commandError(String(reason?.message ?? reason), undefined, mayHaveHappened, reason);
  }

  // SignalR names no cause for these two failures, unless detailed errors are on.
  function withAdvice(reason) {
    if (reason.endsWith(" due to an error on the server.")) return `${reason} Check that the hub method takes these arguments, and then a string for the key.`;
    if (reason.endsWith("Connection closed with an error."))
      return `${reason} Check that the arguments fit the hub's MaximumReceiveMessageSize, and see the server's log.`;
    return reason;
  }

  // SignalR fails in this way while its transport is closing.
  const isClosing = error => /^Cannot send /.test(error?.message);

  // SignalR serializes a call before invoke() returns, so its promise has failed by then. With a stateful reconnect, it does that later.
  async function isUnserializable(hasFailedAtOnce, error, args) {
    if (await hasFailedAtOnce) return !isClosing(error);
    try {
      JSON.stringify(args);
      return false;
    } catch (failure) {
      return failure?.message === error?.message;
    }
  }

  const loginsByConnection = new WeakMap();

  function loginsOf(connection) {
    if (!loginsByConnection.has(connection)) loginsByConnection.set(connection, new Logins(connection));
    return loginsByConnection.get(connection);
  }

  // Asks the server for the user of each connection, so that a command can name the one who has given it.
  // The server replies with a tag in a stream that lasts as long as the connection. One without rooms refuses the stream, and has no tags.
  class Logins {
    #connection;
    #login = {};
    #isAsked = false;

    constructor(connection) {
      this.#connection = connection;
      connection.onreconnecting?.(() => { this.#isAsked = false; });
      connection.onclose?.(() => { this.#isAsked = false; });
      connection.onreconnected?.(() => void this.current());
    }

    // Returns the login of a command that is given now, and asks for its tag if that is due. The tag is undefined until it is known.
    // During an automatic reconnect, it is the login of the lost connection. Before a start, it is that of the next one.
    current() {
      const { state } = this.#connection;
      if (state !== "Connected") this.#isAsked = false;
      if (!this.#isAsked && state !== "Reconnecting" && this.#login.tag !== undefined) this.#login = {};
      if (!this.#isAsked && state === "Connected") this.#ask(this.#login);
      return this.#login;
    }

    #ask(login) {
      const monitor = monitorOf(this.#connection);
      const answer = tag => {
        login.tag ??= tag;
        monitor.changed();
      };
      const askAgain = () => {
        if (login.tag === undefined) this.#isAsked = false;
        monitor.changed();
      };
      this.#isAsked = true;
      this.#connection.stream("ClusterActors.User").subscribe({
        next: answer,
        complete: () => answer(""),

        // SignalR ends the streams of a lost connection just before it changes the state.
        error: error => queueMicrotask(() => {
          if (failureOf(error, this.#connection).kind === "refusal") answer("");
          else if (this.#connection.state === "Connected") setTimeout(askAgain, delayAfter(0));
        }),
      });
    }
  }

  // SignalR runs one invocation of a connection at a time, except those that upload a stream. This stream has no items.
  const emptyUpload = { subscribe: () => ({ dispose() {} }) };

  // Commands that are sent in order: those of the function "command", or the calls to one room.
  // A key names the lane, the user, the command's number, and the oldest command that still waits, so that a room can forget the earlier keys.
  const newLane = () => ({ page: randomName(), lastNumber: 0, order: new CallOrder() });

  // Sends the commands of one connection, and repeats them until each has an outcome.
  class CommandQueue {
    #connection;
    #monitor;
    #logins;
    #commands = newLane();
    #busyRooms = new Set();
    #count = 0;
    #callsInFlight = 0;
    #isOneAlone = false;

    // A call that is too large fails all calls of its connection. Those are then repeated one at a time, so that only it is given up.
    #isSuspectInFlight = false;

    #listener = () => this.#sendDue();

    constructor(connection) {
      this.#connection = connection;
      this.#monitor = monitorOf(connection);
      this.#logins = loginsOf(connection);
    }

    // Throws unless there is space for another command.
    admit() {
      if (this.#count >= maxCommands)
        throw commandError(`${maxCommands} commands are waiting, which is the limit. Await some of them first.`, "too-many", false);
    }

    // A call to a room has a lane and onSend, and resolves with its value and its version.
    async run({ method, args, timeout, signal, lane = this.#commands, onSend }) {
      // The phases are "waiting", "sent" and "delaying". The deadline is on the clock of the day, which goes on while the device sleeps.
      // Doubts are the attempts that are in flight, or have ended without a proof that they have changed nothing.
      const deadline = Date.now() + timeout;
      const entry = { method, args, lane, onSend, number: ++lane.lastNumber, deadline, phase: "waiting", attempts: 0, doubts: 0, faults: 0 };
      entry.login = this.#logins.current();
      const result = new Promise((resolve, reject) => Object.assign(entry, { resolve, reject }));
      const timer = setTimeout(() => this.#giveUp(entry), timeout);
      const abort = () => this.#fail(entry, abortError(signal.reason, entry.doubts > 0));
      signal?.addEventListener("abort", abort);
      lane.order.calls.add(entry);
      if (lane !== this.#commands) this.#busyRooms.add(lane);
      this.#count++;
      this.#monitor.listeners.add(this.#listener);
      this.#monitor.changed();
      this.#sendDue();
      try {
        return await result;
      } finally {
        clearTimeout(timer);
        clearTimeout(entry.delay);
        signal?.removeEventListener("abort", abort);
      }
    }

    #sendDue() {
      if (this.#monitor.isEnded) return this.#failAll();
      this.#logins.current();
      this.#sendCommands();
      for (const lane of this.#busyRooms) {
        if (this.#connection.state !== "Connected" || this.#callsInFlight >= maxCallsInFlight) return;
        this.#sendCalls(lane.order);
      }
    }

    // The hub runs these in the order of their arrival. No further one is sent during a repeat.
    #sendCommands() {
      let count = 0;
      for (const entry of this.#commands.order.calls) {
        if (this.#connection.state !== "Connected" || entry.login.tag === undefined || ++count > maxCommandsInFlight) return;
        if (entry.phase === "waiting") this.#send(entry, () => this.#connection.invoke(entry.method, ...entry.args, entry.key ??= this.#keyOf(entry)));
        if (entry.phase === "delaying" || entry.attempts > 1) return;
      }
    }

    #sendCalls(order) {
      for (let next; (next = order.next());) {
        const { call, previous } = next;
        const mayFollow = !previous?.isSuspect && this.#callsInFlight < maxCommandsInFlight;
        if (call.login.tag === undefined || (previous && !mayFollow) || (call.isSuspect && this.#isSuspectInFlight)) return;
        order.sent(call);
        call.follows = previous !== undefined;
        this.#send(call, () => this.#invokeCall(call));
      }
    }

    // Each attempt names the oldest call anew, so that the room refuses a late copy of one that the page has given up.
    #invokeCall(call) {
      const { isSuspect } = call;
      const args = [...call.args, this.#keyOf(call)];
      call.onSend();
      const isAlone = this.#monitor.mayGoAlone && !this.#isOneAlone;
      const reply = isAlone ? this.#connection.invoke("ClusterActors.CallAlone", ...args, call.follows)
        : this.#connection.invoke("ClusterActors.CallInOrder", ...args, call.follows, emptyUpload);
      const end = result => {
        this.#callsInFlight--;
        if (isSuspect) this.#isSuspectInFlight = false;
        if (isAlone) this.#isOneAlone = false;
        if (result?.mayGoAlone) this.#monitor.mayGoAlone = true;
        this.#monitor.changed();
      };
      this.#callsInFlight++;
      this.#isSuspectInFlight ||= isSuspect;
      this.#isOneAlone ||= isAlone;
      reply.then(end, end);
      return reply;
    }

    #keyOf({ lane, login, number }) {
      const [oldest] = lane.order.calls;
      return `command(${lane.page}${login.tag && `-user-${login.tag}`},${number},${oldest.number})`;
    }

    async #send(entry, invoke) {
      if (Date.now() >= entry.deadline) return this.#giveUp(entry);
      entry.phase = "sent";
      entry.attempts++;
      entry.doubts++;
      let hasFailedAtOnce;
      try {
        const reply = invoke();
        hasFailedAtOnce = Promise.race([reply, undefined]).then(() => false, () => true);
        const value = await reply;
        entry.resolve(value);
        this.#remove(entry);
      } catch (error) {
        entry.phase = "delaying";
        entry.lastError = error;
        entry.isSuspect ||= error instanceof Error && isUnreadable(error);
        const failure = failureOf(error, this.#connection);
        if (await isUnserializable(hasFailedAtOnce, error, entry.args)) this.#fail(entry, unserializable(entry.method, entry.doubts > 1, error));
        else this.#endUnlessRepeatable(entry, failure);
        if (!entry.lane.order.calls.has(entry)) return;

        // A call behind another one waits for that, and needs no pause of its own.
        if (entry.follows) return this.#repeatNow(entry);
        entry.delay = setTimeout(() => {
          entry.phase = "waiting";
          this.#monitor.changed();
        }, delayAfter(entry.attempts - 1));
      }
    }

    #repeatNow(entry) {
      entry.attempts--;
      entry.phase = "waiting";
      this.#monitor.changed();
    }

    #failAll() {
      for (const entry of [this.#commands, ...this.#busyRooms].flatMap(lane => [...lane.order.calls]))
        this.#fail(entry, commandError(`${entry.method}: the page has closed the connection.`, "closed", entry.doubts > 0));
    }

    #endUnlessRepeatable(entry, failure) {
      if (failure.hasProof) entry.doubts--;
      if (failure.kind === "refusal") {
        const mayHaveHappened = entry.doubts > 0 || failure.code === outcomeUnknown;
        this.#fail(entry, commandError(withAdvice(failure.reason), failure.code, mayHaveHappened, entry.lastError));
      } else if (failure.kind === "fault" && ++entry.faults >= maxFaults) {
        this.#giveUp(entry);
      }
    }

    #giveUp(entry) {
      const { method, lastError } = entry;
      const reason = withAdvice(String(lastError?.message ?? lastError ?? "There was no result in time."));
      const [message, code] = entry.doubts > 0 ? [`outcome unknown. ${reason}`, outcomeUnknown]
        : entry.faults >= maxFaults ? [`the room has failed. ${reason}`, "failed"]
        : ["the server was not available. Nothing has changed.", "unavailable"];
      this.#fail(entry, commandError(`${method}: ${message}`, code, entry.doubts > 0, lastError));
    }

    #fail(entry, error) {
      entry.reject(error);
      this.#remove(entry);
    }

    #remove(entry) {
      const { calls } = entry.lane.order;
      if (!calls.delete(entry)) return;
      if (calls.size === 0) this.#busyRooms.delete(entry.lane);
      if (--this.#count === 0) this.#monitor.listeners.delete(this.#listener);
      this.#monitor.changed();
    }
  }

  // React Native has no global crypto.
  const randomWord = () => globalThis.crypto?.getRandomValues(new Uint32Array(1))[0] ?? Math.floor(Math.random() * 2 ** 32);
  const randomName = () => Array.from({ length: 4 }, () => randomWord().toString(16).padStart(8, "0")).join("");

  async function command(connection, method, args = [], options) {
    const prepared = prepareCommand(connection, method, args, options);
    return queueOf(connection).run(prepared);
  }

  function queueOf(connection) {
    if (!commandQueues.has(connection)) commandQueues.set(connection, new CommandQueue(connection));
    return commandQueues.get(connection);
  }

  // Checks a command. A repeat must have the same arguments, also if the page changes its objects meanwhile, so it copies them.
  function prepareCommand(connection, method, args, options) {
    const { timeout = defaultCommandTimeout, signal } = options ?? {};
    try {
      checkCommand(connection, method, args, timeout);
    } catch (error) {
      throw asInvalidArgument(error);
    }
    if (signal?.aborted) throw abortError(signal.reason, false);
    queueOf(connection).admit();
    try {
      args.forEach((argument, index) => checkValue(argument, typeof argument === "object" ? "$" : `Argument ${index + 1}`, 0));
      return { method, args: snapshotOf(args), timeout, signal };
    } catch (error) {
      throw unserializable(method, false, error);
    }
  }

  const asInvalidArgument = error => Object.assign(error, { code: "invalid-argument", mayHaveHappened: false });

  function checkCommand(connection, method, args, timeout) {
    checkConnection(connection);
    if (typeof method !== "string") throw new TypeError("The second argument must be the name of a hub method.");
    if (!Array.isArray(args)) throw new TypeError("The third argument must be an array with the arguments of the hub method, without the key.");
    if (!(timeout > 0 && timeout <= maxCommandTimeout) || typeof timeout !== "number") {
      throw new RangeError(`The timeout is ${timeout}; it must be a number of milliseconds from 1 to ${maxCommandTimeout}.`);
    }
  }

  // The server closes the connection at a message with over 64 levels, and two of them enclose the arguments.
  const maxDepth = 62;

  // Throws at a value that JSON would turn into null or into an empty object, which the server could not tell from an intended one.
  function checkValue(given, path, depth) {
    const value = typeof given?.toJSON === "function" ? given.toJSON() : given;
    if (typeof value === "number" && !Number.isFinite(value)) throw new TypeError(`${path} is ${value}. Pass a finite number, or null.`);
    if (value === null && Number.isNaN(given?.valueOf?.())) throw new TypeError(`${path} is an invalid date. Pass a valid one, or null.`);
    if (value instanceof Map) throw new TypeError(`${path} is a Map. Convert it with Object.fromEntries.`);
    if (value instanceof Set) throw new TypeError(`${path} is a Set. Convert it with Array.from.`);
    if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return;
    if (depth === maxDepth) throw new TypeError(`It has over ${maxDepth} levels, or contains itself.`);
    for (const [key, member] of Object.entries(value)) checkValue(member, Array.isArray(value) ? `${path}[${key}]` : `${path}.${key}`, depth + 1);
  }

  // Copies arrays and plain objects. Instances of classes stay as they are, because they may have their own way to be serialized.
  function snapshotOf(value) {
    if (Array.isArray(value)) return value.map(snapshotOf);
    if (value?.constructor !== Object) return value;
    return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, snapshotOf(member)]));
  }

  // Pure state. This section has no timers, no I/O and no other dependency, so its specs run it alone.

  // Decides which call to a room may be sent. The hub runs a call that "follows" only if the one before it on the connection has had an outcome.
  // So calls take effect in their order, although several are in flight.
  class CallOrder {
    // The calls without an outcome, oldest first. Each has a phase: "waiting", "sent" or "delaying".
    calls = new Set();

    #lastSent;

    // Returns the call that may be sent now, and the one that it follows.
    next() {
      let previous;
      for (const call of this.calls) {
        if (call.phase === "waiting") return !previous || previous === this.#lastSent ? { call, previous } : undefined;
        if (call.phase !== "sent") return undefined;
        previous = call;
      }
      return undefined;
    }

    sent(call) {
      this.#lastSent = call;
    }
  }

  // A view has a call's save, lacks it, or may have it.
  const has = 1, lacks = 2, mayHave = 3;

  const maxHeldViews = 100;

  // Decides what a page shows of one room: a real view, with the optimistic changes of the calls that this view lacks.
  //
  // A version has an epoch, which names one run of the room, and a count of the calls in that run. Versions of two epochs cannot be compared.
  // But the first view of a stream has every save from before the stream was opened. A view that may have an optimistic call is held back.
  class ViewState {
    // The view for the page; undefined while there is none.
    shown;

    // The number of the newest stream.
    stream = 0;

    #base;
    #held = [];
    #arrivals = 0;
    #calls = new Set();
    #lastCall = 0;
    #lastReply;
    #apply;

    // The function applies a call's change to a view. It returns undefined if that has failed.
    constructor(apply) {
      this.#apply = apply;
    }

    // The real view that a newer one waits behind; undefined if none waits.
    get heldBehind() {
      return this.#held.length > 0 ? this.#base?.number ?? 0 : undefined;
    }

    // Whether only a new stream can tell if the view has a call.
    get needsNewStream() {
      const newest = this.#held.at(-1) ?? this.#base;
      if (newest?.stream !== this.stream) return false;
      return [...this.#calls].some(call => call.reply && this.#compare(newest, call) === mayHave && call.reply.version?.epoch !== newest.version?.epoch);
    }

    // Returns a new call, which can have an optimistic change.
    made(change) {
      const call = { number: ++this.#lastCall, change, after: this.#lastReply, isShown: false };
      if (change) this.#settle(this.#calls.add(call));
      return call;
    }

    sent(call) {
      call.sentAfter ??= this.#arrivals;
    }

    // The version of a stored reply can be later than that of its save. Otherwise it is exact, and all later calls are after it.
    answered(call, version) {
      call.reply = { version, stream: this.stream };
      this.#lastReply = version;
      for (const later of version?.isExact ? this.#calls : []) {
        if (later.number > call.number) later.after = version;
      }
      this.#settle(this.#calls.add(call));
    }

    // Forgets a call that has failed, or for which no view is expected any more.
    remove(call) {
      if (this.#calls.delete(call)) this.#settle();
    }

    opened() {
      this.stream++;
    }

    received(view, version) {
      this.#held.push({ view, version, stream: this.stream, number: ++this.#arrivals });
      if (this.#held.length > maxHeldViews) this.#held.shift();
      this.#settle();
    }

    // Forgets all views, as after a refusal.
    clear() {
      [this.#base, this.#held] = [undefined, []];
      this.#settle();
    }

    // Whether a view that is held back has a call.
    holds(call) {
      return this.#held.some(each => this.#compare(each, call) === has);
    }

    // Shows the newest view, and gives up the changes that it may have.
    stopHolding() {
      for (const call of this.#held.length > 0 ? this.#calls : []) {
        if (this.#compare(this.#held.at(-1), call) === mayHave) call.change = undefined;
      }
      this.#settle();
    }

    #compare({ version, stream, number }, { sentAfter, reply, after }) {
      if (sentAfter === undefined || number <= sentAfter) return lacks;
      if (reply) {
        // The views of a decorated room have no versions. This guess can be early, but never shows a change twice.
        if (!reply.version || !version || stream > reply.stream) return has;
        if (version.epoch === reply.version.epoch && version.count >= reply.version.count) return has;
        if (version.epoch === reply.version.epoch && reply.version.isExact) return lacks;
      }
      return after && version?.epoch === after.epoch && version.count <= after.count ? lacks : mayHave;
    }

    #isCertain(view) {
      for (const call of this.#calls) {
        if (call.change && this.#compare(view, call) === mayHave) return false;
      }
      return true;
    }

    #settle() {
      let count = this.#held.length;
      while (count > 0 && !this.#isCertain(this.#held[count - 1])) count--;
      this.#base = this.#held.splice(0, count).at(-1) ?? this.#base;
      let view = this.#base?.view;
      for (const call of this.#base ? this.#calls : []) {
        if (call.reply && this.#compare(this.#base, call) === has) {
          call.isShown = true;
          this.#calls.delete(call);
        } else if (call.change) {
          if (call.input !== view) [call.input, call.output] = [view, this.#apply(call.change, view)];
          if (call.output === undefined) call.change = undefined;
          else view = call.output;
        }
      }
      this.shown = view;
    }
  }

  // End of the pure state.

  // The view of an offered room

  // How long a call waits for its view after its reply, and for a callback that may itself be waiting for that call.
  const viewTimeout = 10000, callbackTimeout = 1000;

  // How long views wait for the reply to an optimistic call. It is longer than serverTimeout, so that a lost connection is noticed first.
  const holdTimeout = 30000;

  const noView = Object.freeze({ view: undefined, error: undefined });

  const versionOf = ({ epoch, version, isStored }) => epoch === undefined ? undefined : { epoch, count: version, isExact: !isStored };

  // Gives all watches of one room their views from one stream, and lets the room's calls wait for them.
  class LiveView {
    // The view and the error for a store. Its revision rises with each change.
    snapshot = noView;

    #revision = 0;
    #connection;
    #name;
    #args;
    #state = new ViewState((change, view) => this.#applyChange(change, view));
    #stream;
    #error;
    #watches = new Set();
    #waits = new Set();
    #hold = {};
    #hasPlainViews = false;

    constructor(connection, type, id) {
      this.#connection = connection;
      this.#name = `${type}.watch`;
      this.#args = [type, id];
    }

    // A store's listener is called at each change of the snapshot, and gets no errors.
    watch(callback, { onError, onStatus }, isStore) {
      const watch = { callback, onError, isStore, revision: 0, given: noView, run: undefined };
      watch.draw = () => this.#draw(watch);
      this.#watches.add(watch);
      this.#stream ??= new Stream(this.#connection, this.#name, {}, this.#newReader());
      this.#stream.resume();
      const stopStatus = listenToStatus(this.#connection, this.#stream, { onError, onStatus });
      const error = this.#error;
      queueMicrotask(() => {
        watch.draw();
        if (error && !isStore && this.#watches.has(watch)) report(onError, this.#name, error);
      });
      return () => {
        stopStatus();
        this.#watches.delete(watch);

        // React's strict mode subscribes again at once.
        queueMicrotask(() => this.#watches.size === 0 ? this.#stop() : this.#endWaits());
      };
    }

    // Makes a call with the function "send", which takes a callback for each attempt.
    async call(send, optimistic) {
      const runs = new Map([...this.#watches].filter(watch => watch.run).map(({ run }) => [run, run.isCalling]));
      const call = this.#state.made(optimistic);
      const replied = send(() => this.#state.sent(call));
      if (optimistic) this.#show(true);
      let reply;
      try {
        reply = await replied;
      } catch (error) {
        this.#state.remove(call);
        this.#show(true);
        throw error;
      }
      this.#state.answered(call, this.#hasPlainViews ? undefined : versionOf(reply));
      await new Promise(resolve => this.#wait(call, runs, resolve));
      return reply.value;
    }

    #newReader() {
      let view;
      return {
        open: () => {
          view = undefined;
          this.#hasPlainViews = false;
          this.#state.opened();
          this.#restartHold();
          return ["ClusterActors.WatchVersions", ...this.#args, true];
        },
        receive: item => {
          // The first view of a stream ends an outage, so a callback gets it even if it is the same number or text as before.
          for (const watch of view === undefined ? this.#watches : []) {
            if (!watch.isStore) [watch.given, watch.revision] = [noView, 0];
          }
          view = applyPatch(view, item?.patch ?? item);
          this.#hasPlainViews = Array.isArray(item);
          this.#error = undefined;
          this.#state.received(view, versionOf(item));
          this.#show();
        },
        fail: error => {
          if (this.#stream.condition.status === "refused") this.#state.clear();

          // A call may have ended the cause, so it waits for a stream from after its reply.
          for (const wait of this.#waits) {
            if (wait.call.reply.stream < this.#state.stream) this.#endWait(wait);
          }
          this.#setError(error);
          this.#report(error);
          if (this.#waits.size > 0) this.#stream.reopen();
        },
        connectionFailed: (error, isUntold, isRefusal) => {
          if (isRefusal) this.#setError(error);
          this.#report(error, isUntold);
        },
        abandon: () => this.#stop(),
      };
    }

    #stop() {
      this.#stream?.stop();
      this.#stream = undefined;
      for (const wait of this.#waits) this.#endWait(wait);
      if (this.#watches.size > 0) return clearTimeout(this.#hold.timer);
      this.#error = undefined;
      this.#state.clear();
      this.#show();
    }

    #setError(error) {
      if (error?.message !== this.#error?.message) this.#error = error;
      this.#show(true);
    }

    #report(error, isUntold = () => true) {
      for (const { onError, isStore } of [...this.#watches]) {
        if (!isStore && isUntold(onError)) report(onError, this.#name, error);
      }
    }

    // The state is in the middle of a step, so the callbacks are called afterwards.
    #applyChange(change, view) {
      try {
        const changed = change(view);
        if (changed === undefined || typeof changed?.then === "function")
          throw new TypeError("An optimistic function must return the new view, and cannot be async.");
        return frozenCopy(changed);
      } catch (error) {
        queueMicrotask(() => [...this.#watches].some(watch => !watch.isStore) ? this.#report(error) : report(undefined, "an optimistic function", error));
        return undefined;
      }
    }

    // Passes on what the state has decided. The page's own actions do not wait for the painter.
    #show(isUrgent) {
      const { shown: view, heldBehind } = this.#state;
      if (view !== this.snapshot.view || this.#error !== this.snapshot.error) {
        this.snapshot = view === undefined && !this.#error ? noView : Object.freeze({ view, error: this.#error });
        this.#revision++;
      }
      if (heldBehind !== this.#hold.behind) this.#restartHold();
      for (const wait of this.#waits) {
        if (wait.call.isShown) wait.revision ??= this.#revision;
      }
      for (const watch of [...this.#watches].filter(each => each.revision < this.#revision)) {
        if (isUrgent) watch.draw();
        else painter.request(watch.draw);
      }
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
      this.#hold = { behind, timer: behind === undefined ? undefined : setTimeout(expire, holdTimeout) };
    }

    // A run is one call of a watch's callback, until its promise has ended.
    #draw(watch) {
      while (!watch.run && watch.revision < this.#revision && this.#watches.has(watch)) {
        const { snapshot } = this;
        const isNews = watch.isStore ? snapshot !== watch.given : snapshot.view !== undefined && snapshot.view !== watch.given.view;
        [watch.given, watch.revision] = [snapshot, this.#revision];
        if (!isNews) break;
        const run = watch.run = { isCalling: true };
        const running = guard(watch.onError, this.#name, () => watch.isStore ? void watch.callback() : watch.callback(snapshot.view));
        run.isCalling = false;
        if (!running) watch.run = undefined;
        running?.then(() => {
          watch.run = undefined;
          painter.request(watch.draw);
        });
      }
      this.#endWaits();
    }

    // The runs were going on when the call was made. Each has true if it has made the call, and otherwise it may have.
    #wait(call, runs, resolve) {
      const { version } = call.reply;
      const wait = { call, runs, resolve, timers: [] };
      this.#waits.add(wait);
      if (!this.#stream || (!version && !call.change)) this.#endWait(wait);
      else if (version && this.#stream.isDelaying) this.#stream.reopen();
      this.#show();

      // Without a version, only an optimistic change waits for the next view.
      if (!version) resolve();
      if (!this.#waits.has(wait)) return;
      const expire = () => {
        if (this.#state.holds(call)) this.#state.stopHolding();
        this.#endWait(wait);
        this.#show(true);
      };
      const skipRuns = () => {
        for (const run of runs.keys()) runs.set(run, true);
        this.#endWaits();
      };
      wait.timers = [setTimeout(expire, viewTimeout), runs.size > 0 ? setTimeout(skipRuns, callbackTimeout) : undefined];
    }

    #endWaits() {
      for (const wait of this.#waits) {
        if (wait.revision !== undefined && [...this.#watches].every(watch => watch.revision >= wait.revision || wait.runs.get(watch.run))) this.#endWait(wait);
      }
    }

    // A change with a version stays until a view has it, because it has happened.
    #endWait(wait) {
      const { call } = wait;
      this.#waits.delete(wait);
      wait.timers.forEach(clearTimeout);
      if (!call.change || !call.reply.version || !this.#stream || this.#state.shown === undefined) this.#state.remove(call);
      wait.resolve();
    }
  }

  // Freezes what an optimistic function has returned. It copies the new parts, because they can be objects that the page still changes.
  function frozenCopy(node) {
    if (Object.isFrozen(node) || !(Array.isArray(node) || node.constructor === Object)) return node;
    if (Array.isArray(node)) return Object.freeze(node.map(frozenCopy));
    return Object.freeze(Object.fromEntries(Object.entries(node).map(([name, member]) => [name, frozenCopy(member)])));
  }

  // Presence and older entries

  function presence(connection, type, id, onUsers, { onError, onStatus } = {}) {
    const name = `${type}.presence`;
    let users;
    const stream = new Stream(connection, name, { onError, onStatus }, {
      open() {
        users = new Set();
        return ["ClusterActors.Presence", type, id];
      },
      receive({ joined, left }) {
        for (const user of left) users.delete(user);
        for (const user of joined) users.add(user);
        guard(onError, name, () => onUsers(Object.freeze([...users].sort())));
      },
      fail: error => report(onError, name, error),
    });
    stream.resume();
    return () => stream.stop();
  }

  // A read changes nothing, so it is simply repeated. The server sends the newest entry first.
  async function older(connection, type, id, { before = null, limit = 50, timeout = defaultCommandTimeout, signal } = {}) {
    const name = `${type}.older`;
    if (before !== null && !(Number.isSafeInteger(before) && before >= 0))
      throw asInvalidArgument(new TypeError(`"before" must be a whole number from 0, but is ${JSON.stringify(before)}.`));
    if (!(Number.isInteger(limit) && limit >= 1 && limit <= maxLast))
      throw asInvalidArgument(new TypeError(`"limit" must be a whole number from 1 to ${maxLast}, but is ${JSON.stringify(limit)}.`));
    if (signal?.aborted) throw signal.reason;
    let entries, stream, timer, abort, faults = 0;
    try {
      return await new Promise((resolve, reject) => {
        timer = setTimeout(() => reject(commandError(`${name}: the server was not available.`, "unavailable", false, stream.condition.error)), timeout);
        signal?.addEventListener("abort", abort = () => reject(signal.reason));
        stream = new Stream(connection, name, {}, {
          open() {
            entries = [];
            return ["ClusterActors.Older", type, id, before, limit];
          },
          receive(item) {
            const { number, value } = parseChange(item, name);
            entries.push({ number, value });
          },
          complete: () => resolve(entries.reverse()),
          fail(error) {
            const passes = error.code === "unavailable" || error.code === "overloaded";
            if (stream.condition.status === "refused" || (!passes && ++faults >= maxFaults)) reject(error);
          },
          connectionFailed: (error, _, isRefusal) => isRefusal && reject(error),
          abandon: reject,
        });
        stream.resume();
      });
    } finally {
      stream.stop();
      clearTimeout(timer);
      signal?.removeEventListener("abort", abort);
    }
  }

  // The rooms of a hub that the server maps with MapRoomHub

  function connectRooms(url, { onError, signalR = globalThis.signalR, ...options } = {}) {
    if (typeof signalR?.HubConnectionBuilder !== "function")
      throw new Error("connectRooms needs Microsoft's SignalR client. Install @microsoft/signalr, or load /clusteractors/signalr.js first.");
    const connection = new signalR.HubConnectionBuilder().withUrl(url, withConnectTimeout(options)).withAutomaticReconnect(retryForever).build();
    const monitor = Object.assign(monitorOf(connection), { onError, isManaged: true });
    const closing = new AbortController();
    let timer;

    // A denial can end, as when the user signs in. It is tried again, like one after a reconnect.
    const start = () => startWithRetry(connection, { onError, signal: closing.signal }).catch(() => {
      if (!closing.signal.aborted) timer = setTimeout(start, maxWindow);
    });
    start();
    return {
      ...roomsOf(connection),
      connection,
      close() {
        closing.abort();
        clearTimeout(timer);
        monitor.end();
        return connection.stop();
      },
    };
  }

  const roomClients = new WeakMap();

  function roomsOf(connection) {
    checkConnection(connection);
    if (!roomClients.has(connection)) roomClients.set(connection, { get: roomCacheOf(connection), status: statusStoreOf(connection) });
    return roomClients.get(connection);
  }

  // A room that nothing uses any more is collected, where the runtime allows that.
  function roomCacheOf(connection) {
    const rooms = new Map();
    const registry = globalThis.FinalizationRegistry && new FinalizationRegistry(key => rooms.get(key)?.deref() || rooms.delete(key));
    return (type, id = null) => {
      if (typeof type !== "string") throw new TypeError("The first argument must be the name of a room type.");
      if (id !== null && typeof id !== "string") throw new TypeError(`The id of the room ${type} must be a string, but its type is ${typeof id}.`);
      const key = JSON.stringify([type, id]);
      const known = rooms.get(key)?.deref();
      if (known) return known;
      const room = roomOf(connection, type, id);
      rooms.set(key, registry ? new WeakRef(room) : { deref: () => room });
      registry?.register(room, key);
      return room;
    };
  }

  function statusStoreOf(connection) {
    let snapshot = Object.freeze(reconnecting());
    return {
      get: () => snapshot,
      subscribe: listener => watchStatus(connection, (status, error) => {
        if (status !== snapshot.status || error?.message !== snapshot.error?.message) snapshot = Object.freeze({ status, error });
        listener();
      }),
    };
  }

  function roomOf(connection, type, id) {
    const view = new LiveView(connection, type, id);
    const lane = newLane();
    const checked = callback => {
      if (typeof callback !== "function") throw new TypeError("The first argument must be a function.");
      return callback;
    };
    const room = {
      watch: (onView, options = {}) => view.watch(checked(onView), options, false),
      view: { get: () => view.snapshot, subscribe: listener => view.watch(checked(listener), {}, true) },
      follow: (onEntry, options) => follow(connection, "ClusterActors.Follow", [type, id], checked(onEntry), options),
      older: options => older(connection, type, id, options),
      presence: (onUsers, options) => presence(connection, type, id, checked(onUsers), options),
      async call(name, input = {}, options) {
        const optimistic = options?.optimistic;
        if (typeof name !== "string") throw asInvalidArgument(new TypeError("The first argument must be the name of a call."));
        if (optimistic !== undefined && typeof optimistic !== "function") throw asInvalidArgument(new TypeError('"optimistic" must be a function.'));
        const prepared = prepareCommand(connection, `${type}.${name}`, [type, id, name, input], options);
        try {
          return await view.call(onSend => queueOf(connection).run({ ...prepared, lane, onSend }), optimistic);
        } catch (error) {
          throw error === prepared.signal?.reason ? error : withCode(error, "refused");
        }
      },
    };

    // A watch or a call in progress keeps the room from being collected.
    view.room = lane.room = room;
    return room;
  }

  // Callbacks

  function checkConnection(connection) {
    if (typeof connection?.stream !== "function") throw new TypeError("The first argument must be a HubConnection of @microsoft/signalr.");
  }

  function checkArguments(connection, args, callback) {
    checkConnection(connection);
    if (!Array.isArray(args)) throw new TypeError("The third argument must be an array with the arguments of the hub method.");
    if (typeof callback !== "function") throw new TypeError("The fourth argument must be a function.");
  }

  // Calls back and reports a failure. If that is asynchronous, it returns a promise that never rejects.
  function guard(onError, method, callback) {
    try {
      const result = callback();
      if (typeof result?.then === "function") return Promise.resolve(result).catch(error => report(onError, method, error));
    } catch (error) {
      return report(onError, method, error);
    }
  }

  function report(onError, method, error) {
    if (onError) return guard(undefined, method, () => onError(error));
    console.error(`ClusterActors: ${method} failed.`, error);
  }

  // Patches

  // Applies a JSON Patch (RFC 6902) with the extra operations "append" and "splice". Views are frozen, and share the parts that have not changed.
  function applyPatch(view, patch) {
    if (!Array.isArray(patch)) throw new Error("An item is not a patch. The hub method must return the result of WatchChangesAsync.");
    const root = { "": view };
    for (const operation of patch) {
      // The first key of a JSON Pointer is empty.
      const keys = operation.path.split("/").map(key => key.replaceAll("~1", "/").replaceAll("~0", "~"));
      const last = keys.pop();
      let parent = root;
      for (const key of keys) parent = write(parent, key, thaw(read(parent, key, operation)));
      applyOperation(parent, last, operation);
    }
    return freeze(root[""]);
  }

  function applyOperation(parent, key, operation) {
    const { op, value } = operation;
    if (typeof parent !== "object" || parent === null) throw mismatch(operation);
    if (op === "add") {
      if (!Array.isArray(parent)) addMember(parent, key, operation);
      else if (key === "-") parent.push(value);
      else if (isIndex(key) && Number(key) <= parent.length) parent.splice(Number(key), 0, value);
      else throw mismatch(operation);
      return;
    }

    const old = read(parent, key, operation);
    if (op === "replace") write(parent, key, value);
    else if (op === "append" && typeof old === "string") write(parent, key, old + value);
    else if (op === "splice" && typeof old === "string" && operation.at + operation.remove <= old.length)
      write(parent, key, old.slice(0, operation.at) + value + old.slice(operation.at + operation.remove));
    else if (op === "remove" && Array.isArray(parent)) parent.splice(Number(key), 1);
    else if (op === "remove") delete parent[key];
    else throw mismatch(operation);
  }

  // The member goes before the one that "before" names, so that a patched view has the order of a snapshot.
  function addMember(parent, key, operation) {
    const keys = operation.before === undefined ? [] : Object.keys(parent);
    const place = operation.before === undefined ? 0 : keys.indexOf(operation.before);
    if (place < 0) throw mismatch(operation);
    write(parent, key, operation.value);
    for (const later of keys.slice(place)) {
      const value = parent[later];
      delete parent[later];
      write(parent, later, value);
    }
  }

  const isIndex = key => /^(0|[1-9]\d*)$/.test(key);

  const mismatch = ({ op, path }) => new Error(`The operation "${op}" at "${path}" does not fit the view.`);

  // Only own members are read and written, so that a name such as __proto__ is data.
  function read(parent, key, operation) {
    if (typeof parent !== "object" || parent === null || !Object.hasOwn(parent, key) || (Array.isArray(parent) && !isIndex(key))) throw mismatch(operation);
    return parent[key];
  }

  function write(parent, key, value) {
    Object.defineProperty(parent, key, { value, enumerable: true, writable: true, configurable: true });
    return value;
  }

  const thaw = node => typeof node !== "object" || node === null || !Object.isFrozen(node) ? node : Array.isArray(node) ? [...node] : { ...node };

  function freeze(node) {
    if (!Object.isFrozen(node)) Object.values(Object.freeze(node)).forEach(freeze);
    return node;
  }

  return { connectRooms, roomsOf, watch, follow, command, watchStatus, retryForever, startWithRetry, withConnectTimeout };
})();
