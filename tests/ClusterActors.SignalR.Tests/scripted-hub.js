// Loads the two scripts that the command line names, and lets a spec play the server of Microsoft's HubConnection.
const { resolve } = require("node:path");
const { beforeEach } = require("node:test");

globalThis.self = globalThis;
const { HubConnection, JsonHubProtocol, NullLogger } = require(resolve(process.argv[2]));
require(resolve(process.argv[3]));
const { retryForever } = ClusterActors;

const [invocation, streamItem, completion, streamInvocation, cancelInvocation] = [1, 2, 3, 4, 5];
const snapshot = value => [{ op: "replace", path: "", value }];

beforeEach(context => console.log(`running: ${context.name}`));

// Retries do not wait.
Math.random = () => 0;

// Callbacks take no time, also on a busy machine, unless a test moves this clock.
const clock = { now: 0 };
performance.now = () => clock.now;

// A test can replace the timers.
const realTimeout = setTimeout;

async function until(condition) {
  while (!condition()) await new Promise(resolve => realTimeout(resolve, 1));
}

const refusal = (message, code = "refused") => ({ kind: "refused", code, message, mayHaveHappened: false });
const item = (version, view, epoch = 1) => ({ epoch, version, patch: view === undefined ? [] : snapshot(view) });
const idle = () => new Promise(setImmediate);

/** Returns an object whose member "outcome" is set when a promise has ended. */
function track(promise) {
  const tracked = {};
  promise.then(value => { tracked.outcome = { value }; }, error => { tracked.outcome = { code: error.code }; });
  return tracked;
}

// Timers of a second or more wait for the returned function.
function holdLongTimers(context) {
  const [held, start] = [new Map(), setTimeout];
  context.mock.method(globalThis, "setTimeout", (callback, time) => {
    const timer = start(time >= 1000 ? () => {} : callback, time);
    if (time >= 1000) held.set(timer.unref(), { callback, time });
    return timer;
  });
  const clear = clearTimeout;
  context.mock.method(globalThis, "clearTimeout", timer => {
    held.delete(timer);
    clear(timer);
  });
  return time => {
    for (const [timer, { callback }] of [...held].filter(([, each]) => each.time === time)) {
      held.delete(timer);
      callback();
    }
  };
}

/** Returns a connection whose server the test plays. Its first attempts to start fail with `refusals`. Each connection has another user. */
function createServer(context, ...refusals) {
  const sent = [];
  const transport = {
    features: { inherentKeepAlive: true },
    start: async () => { if (refusals.length > 0) throw new Error(refusals.shift()); },
    stop: async error => transport.onclose(error),
    async send(text) {
      const message = JSON.parse(text.slice(0, -1));
      if (message.protocol) receive({}, ...withHandshake.splice(0, 1));
      else if (message.target === "ClusterActors.User") queueMicrotask(() => nameUser(message));
      else if (message.target === "ClusterActors.Hello") queueMicrotask(() => greet(message));
      else sent.push(message);
    },
  };
  const users = { count: 0, hasNoTags: false };
  const nameUser = ({ target, invocationId }) => receive(users.hasNoTags
    ? { type: completion, invocationId, error: `Failed to invoke '${target}' due to an error on the server.` }
    : { type: streamItem, invocationId, item: `tag${++users.count}` });
  const hello = { maxCalls: 64, maxCallBytes: null, maxQueries: 100 };
  const greetings = { count: 0, error: undefined };
  const greet = ({ invocationId }) => {
    greetings.count++;
    receive({ type: completion, invocationId, ...greetings.error ? { error: greetings.error } : { result: { userTag: `tag${++users.count}`, ...hello } } });
  };
  const withHandshake = [];
  const receive = (...messages) => transport.onreceive(messages.map(message => `${JSON.stringify(message)}\x1e`).join(""));
  const connection = HubConnection.create(transport, NullLogger.instance, new JsonHubProtocol(), retryForever);
  context.after(() => connection.stop());
  const streams = () => sent.filter(message => message.type === streamInvocation);
  let accepted = 0;
  return {
    connection,
    sent,
    streams,
    refusals,
    users,
    hello,
    greetings,
    close: (error, allowReconnect) => receive({ type: 7, error, allowReconnect }),
    closeWithHandshake: (error, allowReconnect) => withHandshake.push({ type: 7, error, allowReconnect }),
    lose: () => transport.onclose(new Error("The connection was reset.")),
    transport,
    calls: () => sent.filter(message => message.type === invocation),
    async call(index) {
      await until(() => this.calls().length > index);
      const { invocationId, target, arguments: args } = this.calls()[index];
      return {
        target,
        args,
        reply: result => receive({ type: completion, invocationId, result }),
        fail: error => receive({ type: completion, invocationId, error }),
      };
    },
    async accept() {
      await until(() => streams().length > accepted);
      const { invocationId, target, arguments: args } = streams()[accepted++];
      return {
        target,
        args,
        send: (...items) => items.forEach(item => receive({ type: streamItem, invocationId, item })),
        end: error => receive({ type: completion, invocationId, error }),
        cancelled: () => until(() => sent.some(message => message.type === cancelInvocation && message.invocationId === invocationId)),
      };
    },
  };
}

module.exports = { clock, createServer, holdLongTimers, idle, item, refusal, snapshot, track, until };
