// Keeps a page up to date with a room, through Microsoft's SignalR client (@microsoft/signalr).
//
//   const { watch, follow, command, watchStatus, retryForever, startWithRetry, withConnectTimeout } = ClusterActors;
//   const connection = new signalR.HubConnectionBuilder().withUrl("/chat", withConnectTimeout()).withAutomaticReconnect(retryForever).build();
//   watch(connection, "Watch", [id], view => render(view));
//   follow(connection, "Lines", [id], line => append(line));
//   watchStatus(connection, status => show(status));
//   await startWithRetry(connection);
//   await command(connection, "Say", [id, text]);
//
// For a hub of MapRoomHub, roomsOf(connection).get(type, id) has the same three functions as watch, follow and call.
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
    if (statusCode) error.statusCode = Number(statusCode);
    return statusCode !== undefined;
  }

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
  const reconnecting = error => ({ status: "reconnecting", error });
  const refused = error => ({ status: "refused", error });

  // Knows the streams of a connection. It opens them when there is a connection, and combines their conditions into one status.
  class Monitor {
    streams = new Set();
    listeners = new Set();

    // The callback of startWithRetry.
    onError;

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
      this.#setOutage(refused(error ?? new Error("The connection is closed.")));
      if (error) this.#report(error);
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
      this.#outage = outage;
      this.changed();
    }

    // Each callback gets the error once, also if several streams share it.
    #report(error) {
      const byCallback = new Map([...this.streams].map(stream => [stream.onError, stream]));
      if (this.onError && !byCallback.has(this.onError)) report(this.onError, "the connection", error);
      for (const stream of this.streams) stream.connectionFailed(error, byCallback.get(stream.onError) === stream);
    }

    #update() {
      this.#isUpdateDue = false;
      clearTimeout(this.#timer);
      const { state } = this.#connection;
      if (state === "Connected" || (state === "Connecting" && this.#outage.status === "refused")) this.#outage = reconnecting();
      if (state === "Connected") {
        for (const stream of this.streams) stream.resume();
      } else if (this.streams.size + this.listeners.size > 0) {
        this.#timer = setTimeout(() => this.#update(), stateInterval);

        // A stopped connection must not keep Node.js running.
        if (state === "Disconnected") this.#timer.unref?.();
      }

      const conditions = [...this.streams].map(stream => stream.condition);
      const worst = state !== "Connected" ? this.#outage
        : conditions.find(each => each.status === "refused") ?? conditions.find(each => each.error) ?? conditions.find(each => each !== live) ?? live;
      for (const listener of this.listeners) listener(worst);
    }
  }

  function watchStatus(connection, onStatus, { onError } = {}) {
    checkConnection(connection);
    if (typeof onStatus !== "function") throw new TypeError("The second argument must be a function.");
    const monitor = monitorOf(connection);
    let shown;
    const listener = ({ status, error }) => {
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

  // A page can open its stream before the one-way call that admits its user has arrived. So the first such refusal gets a second chance.
  const isForbidden = error => / \(forbidden\)$/.test(error?.message);
  const admissionDelay = 500;

  // An instance that has no capacity for a stream gets this pause in addition to the usual one.
  const isOverloaded = error => / \(overloaded\)$/.test(error?.message);
  const overloadDelay = 1000;

  // Keeps one stream open whenever there is a connection and its reader has room.
  class Stream {
    condition = reconnecting();
    onError;

    #connection;
    #monitor;
    #method;
    #reader;
    #phase = "waiting"; // for a connection. The others are "open", "paused" until the reader is idle, "delaying" and "stopped".
    #subscription;
    #timer;
    #failures = 0;
    #mayAwaitAdmission = true;

    // The reader has open(), which returns the arguments, receive(item) and fail(error). It can have isFull() and isIdle(),
    // and recover(error), which returns true if the next stream can be opened immediately. With mayBeSilent, it is live without an item.
    constructor(connection, method, onError, reader) {
      this.#connection = connection;
      this.#monitor = monitorOf(connection);
      this.#method = method;
      this.#reader = reader;
      this.onError = onError;
      this.#monitor.streams.add(this);
      this.#monitor.changed();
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
          this.#end(error?.code === otherHistory ? refused(error) : reconnecting(error));
        }
      };
      whileOpen(() => {
        subscription.source = this.#connection.stream(this.#method, ...this.#reader.open()).subscribe({
          next: whileOpen(item => this.#receive(item)),
          error: whileOpen(error => {
            subscription.source = undefined;
            this.#end(isUnexpected(error) || isOverloaded(error) ? reconnecting(error) : refused(error));
          }),
          complete: whileOpen(() => {
            subscription.source = undefined;
            this.#end(reconnecting(new Error(`The server ended the stream of ${this.#method}.`)));
          }),
        });
      })();
    }

    connectionFailed(error, mustReport) {
      this.#setCondition(reconnecting(error));
      if (mustReport) this.#reader.fail(error);
    }

    stop() {
      this.#close("stopped");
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
        if (this.#phase === "stopped") return;
        if (this.#connection.state !== "Connected") {
          this.#failures = 0;
          if (this.condition === live) this.#setCondition(reconnecting());
          this.#wait();
        } else if (this.#reader.recover?.(condition.error)) {
          // An older server trims again while the reader waits, so only a series of refusals is delayed.
          this.#delay(this.#failures++ < 3 ? 0 : delayAfter(0));
        } else if (this.#mayAwaitAdmission && isForbidden(condition.error)) {
          this.#mayAwaitAdmission = false;
          if (this.condition === live) this.#setCondition(reconnecting());
          this.#delay(admissionDelay);
        } else {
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

  function watch(connection, method, args, onView, { onError } = {}) {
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

    const stream = new Stream(connection, method, onError, {
      open() {
        view = undefined;
        return args;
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

  function follow(connection, method, args, onValue, { after = 0, last, onReplaced, onErased, onTrimmed, onError } = {}) {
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
    const stream = new Stream(connection, method, onError, {
      mayBeSilent: true,
      isFull: () => backlog.length - waitingEdits >= maxBacklog,
      isIdle: () => !isCalling,
      open: () => [...args, position],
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

        // A busy history soon trims that entry too, so the server chooses the oldest one. Only version 0.9 refuses that.
        position = position === 0 ? first - 1 : 0;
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

  // An unexpected exception may come from an instance that is stopping. One that keeps coming is a bug, and must not hold up the others.
  const maxFaults = 4;

  const outcomeUnknown = "outcome-unknown";
  const commandQueues = new WeakMap();

  const commandError = (message, code, mayHaveHappened, cause) => Object.assign(new Error(message, { cause }), { code, mayHaveHappened });

  const unserializable = (method, mayHaveHappened, cause) =>
    commandError(`${method}: an argument cannot be serialized. ${cause?.message ?? cause}`, "invalid-argument", mayHaveHappened, cause);

  // A refusal is a prefix, the application's reason, and an ending with its code.
  // The claim of version 0.11 about all attempts is no proof, because a handler can block on a call.
  const refusalPrefix = new RegExp(
    "^An (?:error occurred invoking the command(?:, and no attempt has changed anything)?"
    + "|unexpected error occurred invoking '[^']*' on the server)\\. HubException: ");
  const refusalParts = /^(?<reason>.*?)(?<ending> \((?<code>[\w.-]{1,64})?(?:; may have happened)?\))?$/s;
  const noResult = "The room has given no result. (outcome-unknown)";

  // Any error that begins like this proves that its attempt has changed nothing.
  const proof = "An unexpected error occurred invoking 'a command that has changed nothing' on the server.";

  // SignalR has these words for a method that it has not run.
  const isNotInvoked = error => /^(Failed to invoke|The client attempted to invoke the streaming) '/.test(error.message);

  // SignalR closes the connection with these words when it cannot read a message, such as one that is too large. A proxy has a status for that.
  const isUnreadable = error => /^Server returned an error on close: Connection closed with an error/.test(error.message) || error.statusCode === 413;

  const noOutcome = { kind: "no outcome" };

  // Tells what the error of an invocation means for its command. The .NET client has the same rules, and both pass command-histories.json.
  function failureOf(error, connection, isOldServer) {
    if (!(error instanceof Error)) return noOutcome;
    const prefix = refusalPrefix.exec(error.message);
    const text = error.message.slice(prefix?.[0].length);
    const hasProof = error.message.startsWith(proof);
    if (prefix && text === noResult) return { ...noOutcome, hasProof };
    if (isUnexpected(error) || isUnreadable(error)) return { kind: "fault", hasProof };
    if (!prefix && (connection.state !== "Connected" || isClosedByServer(error))) return noOutcome;

    // A room's refusal has no prefix in version 0.10, but it always has the ending. Any other error may be that of a request of the transport.
    const { reason, ending, code } = refusalParts.exec(text).groups;
    if (!prefix && !isNotInvoked(error) && !(isOldServer && ending && error.constructor === Error)) return noOutcome;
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
    if (reason.endsWith("Connection closed with an error.")) return `${reason} Check that the arguments fit the hub's MaximumReceiveMessageSize, and see the server's log.`;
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
  // The server replies with a tag in a stream that lasts as long as the connection. One that does not know the stream has no tags.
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

  // Sends the commands of one connection in order, and repeats them until each has an outcome. No further one is sent during a repeat.
  // A key names this queue, the user, the command's number, and the oldest command that still waits, so that a room can forget the earlier keys.
  class CommandQueue {
    #connection;
    #monitor;
    #logins;
    #page = Array.from({ length: 4 }, () => randomWord().toString(16).padStart(8, "0")).join("");
    #commands = new Set();
    #lastNumber = 0;
    #listener = () => this.#sendDue();

    constructor(connection) {
      this.#connection = connection;
      this.#monitor = monitorOf(connection);
      this.#logins = loginsOf(connection);
    }

    async run(method, args, timeout, signal) {
      if (this.#commands.size >= maxCommands) {
        throw commandError(`${maxCommands} commands are waiting, which is the limit. Await some of them first.`, "too-many", false);
      }

      // The phases are "waiting", "sent" and "delaying". The deadline is on the clock of the day, which goes on while the device sleeps.
      // Doubts are the attempts that are in flight, or have ended without a proof that they have changed nothing.
      const entry = { method, args, number: ++this.#lastNumber, deadline: Date.now() + timeout, phase: "waiting", attempts: 0, doubts: 0, faults: 0 };
      entry.login = this.#logins.current();
      const result = new Promise((resolve, reject) => Object.assign(entry, { resolve, reject }));
      const timer = setTimeout(() => this.#giveUp(entry), timeout);
      const abort = () => this.#fail(entry, abortError(signal.reason, entry.doubts > 0));
      signal?.addEventListener("abort", abort);
      this.#commands.add(entry);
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
      let oldest, count = 0;
      this.#logins.current();
      for (const entry of this.#commands) {
        if (this.#connection.state !== "Connected" || entry.login.tag === undefined || ++count > maxCommandsInFlight) return;
        oldest ??= entry.number;
        if (entry.phase === "waiting") this.#send(entry, oldest);
        if (entry.phase === "delaying" || entry.attempts > 1) return;
      }
    }

    async #send(entry, oldest) {
      if (Date.now() >= entry.deadline) return this.#giveUp(entry);
      entry.phase = "sent";
      entry.attempts++;
      entry.doubts++;
      entry.key ??= `command(${this.#page}${entry.login.tag && `-user-${entry.login.tag}`},${entry.number},${oldest})`;
      let hasFailedAtOnce;
      try {
        const reply = this.#connection.invoke(entry.method, ...entry.args, entry.key);
        hasFailedAtOnce = Promise.race([reply, undefined]).then(() => false, () => true);
        entry.resolve(await reply);
        this.#remove(entry);
      } catch (error) {
        entry.lastError = error;
        const failure = failureOf(error, this.#connection, entry.login.tag === "");
        if (await isUnserializable(hasFailedAtOnce, error, entry.args)) this.#fail(entry, unserializable(entry.method, entry.doubts > 1, error));
        else this.#endUnlessRepeatable(entry, failure);
        if (!this.#commands.has(entry)) return;
        entry.phase = "delaying";
        entry.delay = setTimeout(() => {
          entry.phase = "waiting";
          this.#monitor.changed();
        }, delayAfter(entry.attempts - 1));
      }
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
      this.#commands.delete(entry);
      if (this.#commands.size === 0) this.#monitor.listeners.delete(this.#listener);
      this.#monitor.changed();
    }
  }

  // Node.js 18 and React Native have no global crypto.
  const randomWord = () => globalThis.crypto?.getRandomValues(new Uint32Array(1))[0] ?? Math.floor(Math.random() * 2 ** 32);

  async function command(connection, method, args = [], options) {
    const { timeout = defaultCommandTimeout, signal } = options ?? {};
    try {
      checkCommand(connection, method, args, timeout);
    } catch (error) {
      throw Object.assign(error, { mayHaveHappened: false });
    }
    if (signal?.aborted) throw abortError(signal.reason, false);

    // A repeat must have the same arguments, also if the page changes its objects meanwhile.
    let snapshot;
    try {
      args.forEach((argument, index) => checkValue(argument, typeof argument === "object" ? "$" : `Argument ${index + 1}`, 0));
      snapshot = snapshotOf(args);
    } catch (error) {
      throw unserializable(method, false, error);
    }
    if (!commandQueues.has(connection)) commandQueues.set(connection, new CommandQueue(connection));
    return commandQueues.get(connection).run(method, snapshot, timeout, signal);
  }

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

  // The rooms of a hub that the server maps with MapRoomHub

  const callMethod = "ClusterActors.Call";

  function roomsOf(connection) {
    checkConnection(connection);
    return { get: (type, id = null) => roomOf(connection, type, id) };
  }

  function roomOf(connection, type, id) {
    if (typeof type !== "string") throw new TypeError("The first argument must be the name of a room type.");
    if (id !== null && typeof id !== "string") throw new TypeError(`The id of the room ${type} must be a string, but its type is ${typeof id}.`);
    const checked = callback => {
      if (typeof callback !== "function") throw new TypeError("The first argument must be a function.");
      return callback;
    };
    return {
      watch: (onView, options) => watch(connection, "ClusterActors.Watch", [type, id], checked(onView), options),
      follow: (onEntry, options) => follow(connection, "ClusterActors.Follow", [type, id], checked(onEntry), options),
      async call(name, input = {}, options) {
        if (typeof name !== "string") throw Object.assign(new TypeError("The first argument must be the name of a call."), { mayHaveHappened: false });
        try {
          return await command(connection, callMethod, [type, id, name, input], options);
        } catch (error) {
          if (error.message?.startsWith(`${callMethod}:`)) error.message = `${type}.${name}${error.message.slice(callMethod.length)}`;
          throw error;
        }
      },
    };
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

  // Applies a JSON Patch (RFC 6902) with the extra operation "append". Views are frozen, and share the parts that have not changed.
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

  return { roomsOf, watch, follow, command, watchStatus, retryForever, startWithRetry, withConnectTimeout };
})();
