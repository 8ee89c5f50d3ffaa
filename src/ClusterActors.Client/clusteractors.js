// The ClusterActors client for browsers and Node.js. It asks a manager for a worker, connects with the lease that it
// receives, and repeats both steps when the connection is lost. It also works with CshBBrain (Java) managers.
// See PROTOCOL.md, sections 4.2, 5 and 7.
//
//   const fleet = new FleetClient({ managers: ["127.0.0.1:9090"] });   // client ports of managers, tried in turn
//   fleet.onmessage = data => console.log(data);
//   fleet.onstate = state => console.log(state.name, state.why);       // asking, connected, waiting, closed
//   fleet.send("hello");                                               // false: not connected, and not sent
//   fleet.close();
//
// This file needs no build step: <script src="clusteractors.js"></script>. The ES module is clusteractors.mjs.
//
// The client never resends. A message that was in flight when a connection ended may or may not have arrived.
class FleetClient {
  // Reconnect delays in ms (PROTOCOL.md section 7.1). The delay is a random part of a window that doubles after each
  // failure, from #minWindow to #maxWindow. A worker can widen the window, up to #maxSpread. A connection that lasted for
  // #stable resets the count of failures.
  static #minWindow = 2000; static #maxWindow = 10000; static #maxSpread = 60000; static #stable = 5000;

  // The heartbeat interval that the client requests, in seconds.
  static #heartbeat = 15;

  // The client checks for silence every #checkInterval ms. After #silentChecks checks it tries a second connection, for #probeTimeout ms.
  // It counts checks instead of time, because timers stop while a laptop sleeps and slow down in a background tab.
  static #checkInterval = 5000; static #silentChecks = 5; static #probeTimeout = 10000;

  // For #avoidTime ms, managers are asked to avoid a worker that was unreachable. At most #maxAvoided workers are named.
  static #avoidTime = 300000; static #maxAvoided = 16;

  // How long to wait, in ms, for a refusal or the first heartbeat. Only servers without heartbeats use all of it.
  static #refusalTimeout = 1000;

  // A page that was loaded over https may open only wss:// connections.
  static #secure = globalThis.location?.protocol === "https:";

  #managers; #worker; #key; #token; #timeout; #webSocket; #closed = false;
  #socket = null;
  #spread = 0;
  #hasFailed = false;        // whether the last attempt to connect to a worker failed
  #unreachable = new Map();  // node id -> time of the failure
  #pending = new Set();      // functions that cancel the current waits

  /** Called for each message, with a string or an ArrayBuffer. */
  onmessage = () => {};

  /**
   * Called when the state changes, with { name, node, address, why, status, code }. The name is "asking" (for a worker),
   * "connected", "waiting" (before the next attempt) or "closed" (by close()). While "waiting", status is the HTTP
   * status with which a worker refused the client, such as 401 for a rejected token, and code is the WebSocket close
   * code of a connection that ended.
   */
  onstate = () => {};

  /**
   * @param managers  Client ports of managers, as "host:port" or "wss://host:port/". The default scheme follows the page.
   * @param worker    A worker to connect to first. It is also the fallback when no manager replies.
   * @param key       Clients with the same key get the same worker while it is up.
   * @param token     The access token: a string, or a function that returns one (or a promise) before each connection.
   * @param timeout   How long a server may take to reply, in ms.
   * @param webSocket The WebSocket class, if it is not the global one.
   */
  constructor({ managers = [], worker = null, key = null, token = null, timeout = 5000, webSocket = globalThis.WebSocket }) {
    if (!webSocket) throw new Error("WebSocket is not available. Pass { webSocket: require('ws') } to FleetClient.");
    if (managers.length === 0 && !worker) throw new Error("FleetClient requires the option managers or worker.");
    [this.#managers, this.#worker, this.#key, this.#token, this.#timeout, this.#webSocket] = [[...managers], worker, key, token, timeout, webSocket];
    setTimeout(() => this.#run());
  }

  /** Sends a string, an ArrayBuffer or a Blob. Returns false, and sends nothing, if there is no connection. */
  send(data) {
    if (this.#socket?.readyState !== 1) return false;  // 1: open
    this.#socket.send(data);
    return true;
  }

  /** Closes the connection and stops reconnecting. */
  close() {
    this.#closed = true;
    for (const cancel of [...this.#pending]) cancel();
  }

  async #run() {
    let target = this.#worker && { address: this.#worker, why: "the configured worker" };
    for (let failures = 0; !this.#closed;) {
      let outcome, began = Infinity;
      try {
        target ??= await this.#allocate();
        const link = await this.#connect(target);
        began = Date.now();
        outcome = await this.#serve(link, target);
      } catch (failure) {
        outcome = { why: failure.message, ...(failure.status && { status: failure.status }) };
      }
      this.#socket = target = null;
      if (this.#closed) break;
      // A worker that moves its clients has already spread the closes, and names a shorter window.
      const hint = outcome.code === 1001 && /; reconnect-within=(\d+)$/.exec(outcome.why);
      failures = hint || Date.now() - began >= FleetClient.#stable ? 0 : failures + 1;
      this.#emit(this.onstate, { name: "waiting", ...outcome });
      const pause = Math.random() * (hint ? Math.min(FleetClient.#maxSpread, Number(hint[1]))
        : Math.max(this.#spread, Math.min(FleetClient.#maxWindow, FleetClient.#minWindow * 2 ** failures)));
      await this.#wait(pause);
    }
    this.#emit(this.onstate, { name: "closed" });
  }

  // As with a DOM event, an exception in a callback is reported as uncaught and does not affect the connection.
  #emit(callback, value) {
    try {
      callback?.call(this, value);
    } catch (failure) {
      setTimeout(() => { throw failure; });
    }
  }

  async #connect(target) {
    const token = await this.#getToken();
    const parameters = { lease: target.lease, heartbeat: FleetClient.#heartbeat, access_token: token };
    try {
      const link = await this.#dial(target.address, parameters);
      this.#hasFailed = false;
      this.#unreachable.delete(target.node);
      return link;
    } catch (failure) {
      this.#hasFailed = true;
      if (target.isManager) this.#rotateManagers();

      // 401 and 403 are about this client. Another worker would refuse it too.
      if (target.node && failure.status !== 401 && failure.status !== 403) this.#unreachable.set(target.node, Date.now());
      throw failure;
    }
  }

  async #getToken() {
    try {
      return typeof this.#token === "function" && !this.#closed ? await this.#token() : this.#token;
    } catch (failure) {
      throw new Error(`the token function failed: ${failure?.message ?? failure}`);
    }
  }

  // A browser does not reveal why a handshake failed. After a failure the client therefore asks the worker to complete
  // the handshake and to send a refusal as a close frame (PROTOCOL.md section 7.3).
  async #dial(address, parameters) {
    if (!this.#hasFailed) {
      try {
        return await this.#open(address, parameters);
      } catch (failure) {
        if (failure.isTimeout || failure.isNetworkError) throw failure;
      }
    }
    const link = await this.#open(address, { ...parameters, clusteractors: "explain" });
    if (link.backlog.length === 0) await this.#wait(FleetClient.#refusalTimeout, done => { link.onbacklog = done; });
    const refusal = FleetClient.#refusalOf(address, link.backlog[0]);
    if (refusal) throw refusal;
    return link;
  }

  static #refusalOf(address, event) {
    if (!(event?.code >= 4400 && event.code <= 4599)) return null;
    const status = event.code - 4000;
    return Object.assign(new Error(`${address} refused the connection (${status}): ${event.reason}`), { status });
  }

  // Resolves with { why, code } when the connection has ended or the worker has stopped responding.
  #serve(link, target) {
    return new Promise(done => {
      let silent = 0, suspicion = 0;
      const end = (why, code) => {
        clearInterval(checks);
        this.#pending.delete(leave);
        link.close();
        done({ why, ...(code && { code }) });
      };
      const leave = () => end("left");
      const checks = setInterval(async () => {
        if (++silent !== FleetClient.#silentChecks) return;
        const result = await this.#probe(target.address);
        if (silent < FleetClient.#silentChecks) return;  // a message has arrived meanwhile
        suspicion = result && suspicion + result;
        if (suspicion >= 2) end(`${target.address} has stopped responding`);
        else silent = suspicion && FleetClient.#silentChecks - 3;  // after a failed probe, try again soon
      }, FleetClient.#checkInterval);
      if (this.#closed) return leave();
      this.#pending.add(leave);
      this.#socket = link.socket;
      this.#emit(this.onstate, { name: "connected", node: target.node, address: target.address, why: target.why });
      link.listen(event => {
        if (event.isClose) return end(`${target.address} ${event.reason ? `closed: ${event.reason}` : "disconnected"}`, event.code);
        silent = suspicion = 0;
        const beat = FleetClient.#heartbeatOf(event.data);
        if (beat) this.#spread = Math.min(FleetClient.#maxSpread, Number(beat[1]));
        else this.#emit(this.onmessage, event.data);
      });
    });
  }

  static #heartbeatOf(data) {
    return typeof data === "string" && /^clusteractors:heartbeat=(\d+)$/.exec(data);
  }

  // Tests whether a silent worker still accepts connections. 0: it does. 1: it is unreachable, perhaps only briefly.
  // 2: it does not reply.
  async #probe(address) {
    try {
      (await this.#open(address, {}, FleetClient.#probeTimeout)).close();
      return 0;
    } catch (failure) {
      if (failure.isTimeout) return 2;
    }
    // A full worker refuses WebSockets but replies to a plain request. A script cannot read the reply, but sees that there is one.
    const url = FleetClient.#url(address).href.replace(/^ws/, "http");
    return this.#within(address, FleetClient.#probeTimeout, (done, fail) => fetch(url, { mode: "no-cors" }).then(done, fail)).then(() => 0, () => 1);
  }

  async #allocate() {
    this.#emit(this.onstate, { name: "asking" });
    const errors = [];
    let refused = false;
    for (const manager of [...this.#managers]) {
      try {
        const reply = await this.#ask(manager);
        if (FleetClient.#isFromWorker(reply)) return { address: manager, isManager: true, why: "it serves clients itself" };
        if (reply.isClose) throw new Error(reply.reason || "closed without a reply");
        refused = true;
        return FleetClient.#read(reply.data);
      } catch (failure) {
        errors.push(`${manager}: ${failure.message}`);
        this.#rotateManagers();
      }
    }
    // A manager that refuses is alive and will soon know a worker, so the fallback is not used.
    if (refused || !this.#worker) throw new Error(errors.join("; "));
    return { address: this.#worker, why: errors.length ? "no manager replied" : "no manager is configured" };
  }

  #rotateManagers() {
    this.#managers.push(this.#managers.shift());
  }

  // Resolves with the first event after the request: a message, or the end of the connection.
  async #ask(manager) {
    const link = await this.#open(manager, { clusteractors: "ask", heartbeat: FleetClient.#heartbeat });
    try {
      return await this.#within(manager, this.#timeout, done => {
        if (link.backlog.length === 0)
          link.socket.send(`action=0${this.#key ? `&key=${encodeURIComponent(this.#key)}` : ""}${FleetClient.#secure ? "&secure=1" : ""}${this.#avoid()}`);
        link.listen(done);
      });
    } finally {
      link.close();
    }
  }

  // Returns the parameter that names the workers which were recently unreachable.
  #avoid() {
    for (const [node, since] of this.#unreachable) if (Date.now() - since > FleetClient.#avoidTime) this.#unreachable.delete(node);
    const nodes = [...this.#unreachable.keys()].slice(-FleetClient.#maxAvoided);
    return nodes.length ? `&avoid=${encodeURIComponent(nodes.map(node => node.replace(/%/g, "%25").replace(/,/g, "%2C")).join(","))}` : "";
  }

  // The client port of a node that is both manager and worker belongs to its handler, and closes with 4421. An older
  // node is recognized by its heartbeat, or by the reply of a built-in handler.
  static #isFromWorker({ code, data }) {
    return code === 4421 || FleetClient.#heartbeatOf(data) || (typeof data === "string" && /^(ok=0&code=|action=0(&|$))/.test(data));
  }

  // Parses action=1000&ip=1.2.3.4&port=7070&lease=..., or {ip:'1.2.3.4',port:7070} from a CshBBrain manager.
  static #read(reply) {
    if (typeof reply !== "string") throw new Error("its reply is binary, so it is not a manager");
    const old = /^\{ip:'([^']+)',port:(\d+)\}$/.exec(reply);
    const fields = old ? { action: "1000", ip: old[1], port: old[2] } : Object.fromEntries(reply.split("&").map(part => {
      const at = part.indexOf("=");
      return [part.slice(0, at), decodeURIComponent(part.slice(at + 1))];
    }));
    if (fields.action !== "1000" || !fields.ip) throw new Error(fields.msg ?? reply);
    const address = fields.url ?? `${fields.ip.includes(":") ? `[${fields.ip}]` : fields.ip}:${fields.port}`;
    return { address, node: fields.node, lease: fields.lease };
  }

  static #url(address) {
    return new URL(address.includes("://") ? address : `${FleetClient.#secure ? "wss" : "ws"}://${address}/`);
  }

  // Opens a WebSocket and resolves with its link.
  async #open(address, parameters, timeout = this.#timeout) {
    const url = FleetClient.#url(address);
    for (const [name, value] of Object.entries(parameters)) if (value) url.searchParams.set(name, value);
    let socket;
    try {
      return await this.#within(address, timeout, (done, fail) => {
        socket = new this.#webSocket(url);
        socket.binaryType = "arraybuffer";
        socket.onopen = () => done(FleetClient.#linkOf(socket));

        // The error listener stays for the life of the socket. Without one, the package ws throws and ends the process.
        socket.onerror = socket.onclose = event => fail(FleetClient.#dialError(address, event?.error));
      });
    } catch (failure) {
      socket?.close();
      throw failure;
    }
  }

  // Browsers give no details. The package ws gives the network error or the HTTP status.
  static #dialError(address, cause) {
    const status = Number(/^Unexpected server response: (\d+)$/.exec(cause?.message)?.[1]);
    if (status) return Object.assign(new Error(`${address} refused the connection (${status})`), { status });
    const isNetworkError = typeof cause?.code === "string";
    return Object.assign(new Error(`${address} is unreachable${isNetworkError ? ` (${cause.code})` : ""}`), { isNetworkError });
  }

  // A link holds the events of an open socket until listen() is called. The package ws delivers the frames that arrive
  // with the handshake before any promise continues, so they would be lost otherwise.
  static #linkOf(socket) {
    let listener;
    const link = {
      socket, backlog: [],
      listen(next) {
        listener = next;
        for (const event of link.backlog.splice(0)) listener(event);
      },
      close() {
        listener = () => {};
        socket.close(1000);
      },
    };
    listener = event => { link.backlog.push(event); link.onbacklog?.(); };
    socket.onmessage = ({ data }) => listener({ data });
    socket.onclose = ({ code, reason }) => listener({ isClose: true, code, reason });
    return link;
  }

  // Resolves after a time, when the work is done, or when the client is closed.
  #wait(timeout, work = () => {}) {
    return this.#within("", timeout, work).catch(() => {});
  }

  // Runs work(done, fail). Rejects after the timeout, or when the client is closed.
  #within(address, timeout, work) {
    if (this.#closed) return Promise.reject(new Error("closed"));
    let timer, cancel;
    return new Promise((done, fail) => {
      timer = setTimeout(() => fail(Object.assign(new Error(`${address} did not reply in time`), { isTimeout: true })), timeout);
      this.#pending.add(cancel = () => fail(new Error("closed")));
      work(done, fail);
    }).finally(() => {
      clearTimeout(timer);
      this.#pending.delete(cancel);
    });
  }
}

// The code is "unavailable" if nothing was done, "timeout" if the outcome of a write is unknown, or the worker's code for
// an invalid request.
class FleetStoreError extends Error {
  constructor(code, message) {
    super(message);
    Object.assign(this, { name: "FleetStoreError", code, mayHaveHappened: code === "timeout" });
  }
}

// The fleet store, through any worker that runs the handler store (PROTOCOL.md section 8). A call is repeated while that
// is safe: a read always, and a write only if it certainly had no effect.
class FleetStore {
  static #maxCalls = 10000; static #maxValueBytes = 1048576; static #retryPause = 250;

  #fleet; #callTimeout; #seq = 0; #closed = false; #why = "";
  #calls = new Map();  // seq -> call
  #watches = new Set();

  /** Called when the state of the connection changes, as for FleetClient. */
  onstate = () => {};

  /** Takes the options of FleetClient, and callTimeout: how long a call may take, in ms. */
  constructor({ callTimeout = 30000, ...options }) {
    this.#callTimeout = callTimeout;
    this.#fleet = new FleetClient(options);
    this.#fleet.onmessage = data => this.#receive(data);
    this.#fleet.onstate = state => { this.#change(state); this.onstate?.(state); };
  }

  /** Resolves with { version, bytes, text }, or null if the key does not exist. */
  async get(key) {
    const reply = await this.#ask({ op: "get", key }, ["not-found"]);
    return reply.code ? null : FleetStore.#entry(reply);
  }

  /** Writes a string or bytes. Resolves with the new version, or null if ifVersion (null: no entry) did not match. */
  async put(key, value, { ifVersion, expires } = {}) {
    const bytes = typeof value === "string" ? new TextEncoder().encode(value)
      : ArrayBuffer.isView(value) ? new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
      : value instanceof ArrayBuffer ? new Uint8Array(value) : null;
    if (!bytes) throw new TypeError("The value must be a string or bytes. Use JSON.stringify for other values.");
    if (bytes.length > FleetStore.#maxValueBytes) throw new FleetStoreError("too-large", `The value has ${bytes.length} bytes. The limit is 1 MiB.`);
    const reply = await this.#ask({ op: "put", key, if: ifVersion === null ? "none" : ifVersion, expires }, ["conflict"], bytes);
    return reply.code ? null : reply.version;
  }

  /** Resolves with false if the key did not exist or ifVersion did not match. */
  async remove(key, { ifVersion } = {}) {
    return !(await this.#ask({ op: "remove", key, if: ifVersion }, ["not-found", "conflict"])).code;
  }

  /** Replaces a JSON value by change(value), and starts again if another write came first. Resolves with the new value. */
  update(key, change, options) {
    return this.#replace(key, text => JSON.stringify(change(text === undefined ? undefined : JSON.parse(text))), options).then(JSON.parse);
  }

  /** Adds to a counter, which is an integer stored as text. Resolves with the new value. */
  add(key, amount = 1, options) {
    return this.#replace(key, (text = "0") => {
      const sum = Number(text) + amount;
      if (!/^-?\d+$/.test(text) || ![Number(text), sum].every(Number.isSafeInteger)) throw new RangeError(`The counter "${key}" or its sum is not a safe integer.`);
      return String(sum);
    }, options).then(Number);
  }

  /** Yields the keys with a prefix, in byte order. */
  async *list(prefix = "") {
    for (let after; ;) {
      const page = await this.#ask({ op: "list", prefix, after, limit: 1000 });
      const keys = page.keys ? page.keys.split(",").map(decodeURIComponent) : [];
      yield* keys;
      if (page.more !== "1" || !(after = keys.at(-1))) return;
    }
  }

  /**
   * Calls the listener for each change of { key } or { prefix }, and returns a function that ends the watch. The event
   * "reset" comes first, and again whenever changes may have been missed: read the entries then. A reset with
   * "interruption" says why changes have stopped arriving, and another reset follows when they arrive again.
   */
  watch({ key, prefix }, listener) {
    if ((key === undefined) === (prefix === undefined)) throw new TypeError("Pass either key or prefix to watch.");
    const watch = { key, prefix, listener, isActive: false };
    this.#watches.add(watch);
    this.#start(watch);
    return () => {
      if (this.#watches.delete(watch) && ![...this.#watches].some(other => other.key === key && other.prefix === prefix))
        this.#ask({ op: "unwatch", key, prefix }).catch(() => {});  // without a connection there is no watch
    };
  }

  /** Closes the connection and ends all watches. Calls in flight fail. */
  close() {
    this.#closed = true;
    this.#watches.clear();
    for (const call of [...this.#calls.values()]) this.#fail(call, "The store was closed.");
    this.#fleet.close();
  }

  async #replace(key, change, { expires } = {}) {
    for (let backoff = 1; ; backoff = Math.min(2 * backoff, 64)) {
      const entry = await this.get(key), text = change(entry?.text);
      if (await this.put(key, text, { ifVersion: entry?.version ?? null, expires })) return text;
      await new Promise(done => setTimeout(done, Math.random() * backoff));
    }
  }

  async #start(watch) {
    const activate = () => {
      watch.isActive = true;
      this.#notify(watch, { event: "reset", key: watch.key ?? watch.prefix });
    };
    while (this.#watches.has(watch)) {
      try {
        return await this.#ask({ op: "watch", key: watch.key, prefix: watch.prefix }, [], undefined, activate);
      } catch (error) {
        if (error.code === "unavailable") {
          await new Promise(done => setTimeout(done, FleetStore.#retryPause));
          continue;
        }
        this.#notify(watch, { event: "error", key: watch.key ?? watch.prefix, error });
        this.#watches.delete(watch);
      }
    }
  }

  #notify(watch, change) {
    try {
      if (this.#watches.has(watch)) watch.listener(change);
    } catch (failure) {
      setTimeout(() => { throw failure; });
    }
  }

  // onsuccess runs before the next message is handled, which a continuation of the promise may not.
  #ask(parameters, allowed = [], value, onsuccess) {
    return new Promise((resolve, reject) => {
      if (this.#closed) throw new FleetStoreError("unavailable", "The store was closed.");
      if (this.#calls.size >= FleetStore.#maxCalls) throw new FleetStoreError("unavailable", "Too many calls are in flight. Nothing was done.");
      const seq = String(++this.#seq);
      const head = new TextEncoder().encode(Object.entries({ ...parameters, store: "fleet", seq }).filter(([, given]) => given !== undefined)
        .map(([name, given]) => `${name}=${encodeURIComponent(given)}`).join("&") + (value ? "\n" : ""));
      const message = new Uint8Array(head.length + (value?.length ?? 0));
      message.set(head);
      if (value) message.set(value, head.length);
      const call = { seq, message, allowed, resolve, reject, onsuccess, isWrite: ["put", "remove"].includes(parameters.op) };
      call.deadline = setTimeout(() => this.#fail(call, `The fleet store did not reply in time${this.#why && ` (${this.#why})`}.`), this.#callTimeout);
      this.#calls.set(seq, call);
      this.#send(call);
    });
  }

  #send(call) {
    clearTimeout(call.retry);
    call.isSent ||= this.#fleet.send(call.message);
  }

  #finish(call) {
    clearTimeout(call.deadline);
    clearTimeout(call.retry);
    this.#calls.delete(call.seq);
  }

  #fail(call, reason) {
    this.#finish(call);
    call.reject(call.isWrite && call.isSent
      ? new FleetStoreError("timeout", `${reason} The write may have happened.`) : new FleetStoreError("unavailable", `${reason} Nothing was done.`));
  }

  #change({ name, why, status }) {
    if (name === "connected") {
      this.#why = "";
      for (const call of this.#calls.values()) this.#send(call);
    }
    if (name !== "waiting") return;
    this.#why = why;
    for (const call of [...this.#calls.values()]) {
      if ((call.isWrite && call.isSent) || status === 401 || status === 403) this.#fail(call, `${why}.`);
      call.isSent = false;
    }
    for (const watch of this.#watches) {
      if (!watch.isActive) continue;
      watch.isActive = false;
      this.#start(watch);
    }
  }

  #receive(data) {
    const fields = FleetStore.#parse(data), call = this.#calls.get(fields.seq);
    if (fields.event) return this.#push(fields);
    if (!call) return;  // it has timed out
    if (["unavailable", "not-ready"].includes(fields.code) || (fields.code === "timeout" && !call.isWrite)) {
      [call.isSent, this.#why] = [false, fields.msg];
      call.retry = setTimeout(() => this.#send(call), FleetStore.#retryPause);
      return;
    }
    this.#finish(call);
    if (fields.ok !== "1" && !call.allowed.includes(fields.code))
      return call.reject(new FleetStoreError(fields.code ?? "timeout", fields.msg ?? "The worker does not run the handler store."));
    call.resolve(fields);
    call.onsuccess?.();
  }

  #push(fields) {
    const { event, key, prefix, interruption } = fields;
    for (const watch of [...this.#watches].filter(watch => watch.isActive)) {
      if (event === "reset") {
        if (watch.key === key && watch.prefix === prefix) this.#notify(watch, { event, key: key ?? prefix, ...(interruption && { interruption }) });
      } else if (watch.key === undefined ? key.startsWith(watch.prefix) : key === watch.key) {
        this.#notify(watch, { event, key, ...FleetStore.#entry(fields) });
      }
    }
  }

  static #decode(bytes) {
    return new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
  }

  static #entry({ version, bytes }) {
    return { version, bytes, text: FleetStore.#decode(bytes) };
  }

  static #parse(data) {
    const all = typeof data === "string" ? null : new Uint8Array(data), end = all?.indexOf(10) ?? -1;
    const head = all ? FleetStore.#decode(end < 0 ? all : all.subarray(0, end)) : data;
    const fields = Object.fromEntries(head.split("&").map(part => {
      const at = part.indexOf("=");
      return [part.slice(0, at), decodeURIComponent(part.slice(at + 1))];
    }));
    return { ...fields, bytes: end < 0 ? new TextEncoder().encode(fields.value ?? "") : all.subarray(end + 1) };
  }
}

Object.assign(globalThis, { FleetClient, FleetStore, FleetStoreError });
