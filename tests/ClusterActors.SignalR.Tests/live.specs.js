// live.js with Microsoft's HubConnection on a scripted transport. LiveScriptSpecs runs this file.
// usage: node live.specs.js SIGNALR_JS LIVE_JS
const assert = require("node:assert/strict");
const { resolve } = require("node:path");
const { test } = require("node:test");

globalThis.self = globalThis;
const { HubConnection, JsonHubProtocol, NullLogger } = require(resolve(process.argv[2]));
require(resolve(process.argv[3]));
const { watch, follow, retryForever, startWithRetry } = ClusterActors;

const [streamItem, completion, streamInvocation, cancelInvocation] = [2, 3, 4, 5];
const snapshot = value => [{ op: "replace", path: "", value }];

// Retries do not wait.
Math.random = () => 0;

async function until(condition) {
  while (!condition()) await new Promise(resolve => setTimeout(resolve, 1));
}

/** Returns a connection whose server the test plays. Its first attempts to start fail with `refusals`. */
function createServer(context, ...refusals) {
  const sent = [];
  const transport = {
    features: { inherentKeepAlive: true },
    start: async () => { if (refusals.length > 0) throw new Error(refusals.shift()); },
    stop: async error => transport.onclose(error),
    async send(text) {
      const message = JSON.parse(text.slice(0, -1));
      if (message.protocol) receive({});
      else sent.push(message);
    },
  };
  const receive = message => transport.onreceive(`${JSON.stringify(message)}\x1e`);
  const connection = HubConnection.create(transport, NullLogger.instance, new JsonHubProtocol(), retryForever);
  context.after(() => connection.stop());
  const streams = () => sent.filter(message => message.type === streamInvocation);
  let accepted = 0;
  return {
    connection,
    streams,
    lose: () => transport.onclose(new Error("The connection was reset.")),
    async accept() {
      await until(() => streams().length > accepted);
      const { invocationId, arguments: args } = streams()[accepted++];
      return {
        args,
        send: (...items) => items.forEach(item => receive({ type: streamItem, invocationId, item })),
        end: error => receive({ type: completion, invocationId, error }),
        cancelled: () => until(() => sent.some(message => message.type === cancelInvocation && message.invocationId === invocationId)),
      };
    },
  };
}

/** Calls watch or follow before the connection starts, and records what it reports. */
async function begin(context, read, { callback, ...options } = {}) {
  const [server, values, errors] = [createServer(context), [], []];
  const onValue = (value, number) => {
    values.push(number ? `${number} ${value}` : value);
    callback?.(value);
  };
  const stop = read(server.connection, "Read", ["id"], onValue, { onError: error => errors.push(error.message), ...options });
  context.after(stop);
  await server.connection.start();
  return { server, values, errors, stop, stream: await server.accept() };
}

test("A patch changes the view", async context => {
  const { stream, values, errors } = await begin(context, watch);
  for (const [before, patch, after] of [
    ["a", [["append", "", "b"]], "ab"],
    [{ a: 1 }, [["replace", "", null]], null],
    [{ a: 1, b: 2 }, [["remove", "/a"], ["replace", "/b", null], ["add", "/c", { d: "" }], ["append", "/c/d", "e"]], { b: null, c: { d: "e" } }],
    [[1, 2, 3], [["remove", "/0"], ["add", "/1", 4], ["add", "/3", 5], ["add", "/-", 6], ["replace", "/0", 7]], [7, 4, 3, 5, 6]],
    [{ "a/b": { "~1": "", "": 1 } }, [["append", "/a~1b/~01", "c"], ["replace", "/a~1b/", 2]], { "a/b": { "~1": "c", "": 2 } }],
  ]) {
    stream.send(snapshot(before), patch.map(([op, path, value]) => ({ op, path, value })));
    assert.deepEqual(values.splice(0), [before, after]);
  }
  stream.send({ Json: JSON.stringify(snapshot("packed")) });
  assert.deepEqual([values, errors], [["packed"], []]);
});

test("Views share their unchanged parts, and a callback cannot corrupt them", async context => {
  const { stream, values, errors } = await begin(context, watch, { callback: view => view.lines.push("mine") });
  stream.send(snapshot({ lines: ["a"], other: {} }), [{ op: "append", path: "/lines/0", value: "b" }]);
  assert.deepEqual(values.map(view => view.lines), [["a"], ["ab"]]);
  assert.equal(values[0].other, values[1].other);
  assert.equal(errors.length, 2);
});

test("The name __proto__ is data", async context => {
  const { stream, values, errors } = await begin(context, watch);
  stream.send(snapshot({}), [{ op: "add", path: "/__proto__", value: { a: 1 } }], [{ op: "add", path: "/__proto__/b", value: 2 }]);
  assert.equal(JSON.stringify(values), '[{},{"__proto__":{"a":1}},{"__proto__":{"a":1,"b":2}}]');
  stream.send(snapshot({}), [{ op: "add", path: "/__proto__/c", value: 3 }]);
  await until(() => errors.length > 0);
  assert.deepEqual([values[2].a, {}.b, {}.c], [undefined, undefined, undefined]);
});

test("A failed stream is reported and opened again", async context => {
  let { server, stream, values, errors } = await begin(context, watch);
  for (const [fail, message] of [
    [() => stream.end("The view is too large. (too-large)"), /too-large/],
    [() => stream.end(), /ended the stream of Read/],
    [() => stream.send({ price: 1 }), /WatchChangesAsync/],
    [() => stream.send([{ op: "append", path: "/text", value: "without a snapshot" }]), /"append" at "\/text" does not fit/],
  ]) {
    stream.send(snapshot({ text: "" }));
    stream.end("Begin without a view.");
    stream = await server.accept();
    fail();
    stream = await server.accept();
    assert.match(errors.pop(), message);
  }
  assert.deepEqual(values, Array(4).fill({ text: "" }));
});

test("Without onError, a failure goes to the console", async context => {
  const log = context.mock.method(console, "error", () => {});
  const { server, stream } = await begin(context, watch, { onError: undefined });
  stream.end("Broken.");
  await server.accept();
  assert.equal(log.mock.calls[0].arguments[1].message, "Broken.");
});

test("Entries arrive once through a reconnect and a restart", async context => {
  let { server, stream, values, errors } = await begin(context, follow, { after: 4 });
  assert.deepEqual(stream.args, ["id", 4]);
  stream.send({ number: 5, value: "a" });
  server.lose();
  stream = await server.accept();
  assert.deepEqual(stream.args, ["id", 5]);
  stream.send({ number: 5, value: "a" }, { Number: 6, Value: "b" });
  await server.connection.stop();
  await server.connection.start();
  assert.deepEqual([(await server.accept()).args, values, errors], [["id", 6], ["5 a", "6 b"], []]);
});

test("After a trim or a deletion, entries continue at the first one that is stored", async context => {
  const firsts = [];
  let { server, stream, values, errors } = await begin(context, follow, { onTrimmed: first => firsts.push(first) });
  for (const first of [8, 1]) {
    stream.end(`The history begins at entry ${first}. (trimmed)`);
    stream = await server.accept();
    assert.deepEqual(stream.args, ["id", first - 1]);
    stream.send({ number: first, value: "a" });
  }
  assert.deepEqual([firsts, values, errors], [[8, 1], ["8 a", "1 a"], []]);
});

test("Without onTrimmed, a trim is an error", async context => {
  const { server, stream, errors } = await begin(context, follow);
  stream.end("The history begins at entry 3.");
  assert.deepEqual([(await server.accept()).args, errors], [["id", 2], ["The history begins at entry 3."]]);
});

test("Stopping cancels the stream", async context => {
  const { server, stream, values, stop } = await begin(context, watch);
  stop();
  stream.send(snapshot(1));
  await stream.cancelled();
  assert.deepEqual([values, server.streams().length], [[], 1]);
});

test("Wrong arguments throw", context => {
  const { connection } = createServer(context);
  assert.throws(() => watch(connection, "Watch", "id", () => {}), /array/);
  assert.throws(() => watch(connection, "Watch", []), /function/);
  assert.throws(() => follow(connection, "Lines", [], () => {}, { after: "7" }), /"after" must be a whole number/);
});

test("The first start is retried until it succeeds, is denied or is aborted", async context => {
  const errors = [];
  const { connection } = createServer(context, "down", "Status code '503'", "Status code '401'", "down", "down");
  await assert.rejects(startWithRetry(connection, { onError: error => errors.push(error.message) }), { statusCode: 401 });
  assert.deepEqual(errors, ["down", "Status code '503'"]);
  const abort = new AbortController();
  await assert.rejects(startWithRetry(connection, { onError: () => abort.abort(), signal: abort.signal }), { name: "AbortError" });
  await startWithRetry(connection, { onError() {} });
  assert.equal(connection.state, "Connected");
});

test("Reconnect delays are random, and grow up to five seconds", context => {
  context.mock.method(Math, "random", () => 0.5);
  assert.deepEqual([0, 1, 4, 1e6].map(previousRetryCount => retryForever.nextRetryDelayInMilliseconds({ previousRetryCount })), [250, 500, 2500, 2500]);
});
