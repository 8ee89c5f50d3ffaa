// live.js with Microsoft's HubConnection on a scripted transport. LiveScriptSpecs runs this file.
// usage: node live.specs.js SIGNALR_JS LIVE_JS
const assert = require("node:assert/strict");
const { test } = require("node:test");
const { runInNewContext } = require("node:vm");
const { clock, createServer, snapshot, until } = require("./scripted-hub.js");

const { watch, follow, command, watchStatus, retryForever, startWithRetry, withConnectTimeout } = ClusterActors;

/** Calls watch or follow before the connection starts, and records what it reports. */
async function begin(context, read, { callback, ...options } = {}) {
  const [server, values, errors] = [createServer(context), [], []];
  const onValue = (value, number) => {
    values.push(number ? `${number} ${value}` : value);
    return callback?.(value);
  };
  const stop = read(server.connection, "Read", ["id"], onValue, { onError: error => errors.push(error.message), ...options });
  context.after(stop);
  const statuses = [];
  context.after(watchStatus(server.connection, (status, error) => statuses.push(error ? `${status}: ${error.message}` : status)));
  const shows = status => until(() => statuses.at(-1) === status);
  await server.connection.start();
  return { server, values, errors, statuses, shows, stop, stream: await server.accept() };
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

test("A splice changes the middle of a text", async context => {
  const { stream, values, errors } = await begin(context, watch);
  stream.send(snapshot({ text: "😀 cat sat" }), [{ op: "splice", path: "/text", at: 3, remove: 3, value: "horse" }]);
  assert.deepEqual([values[1], errors], [{ text: "😀 horse sat" }, []]);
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
    assert.deepEqual(stream.args, ["id", 0]);
    stream.send({ number: first, value: "a" });
  }
  assert.deepEqual([firsts, values, errors], [[8, 1], ["8 a", "1 a"], []]);
});

test("A follower begins with the last entries, and after a trim lets the server choose the oldest one", async context => {
  let { server, stream } = await begin(context, follow, { last: 50, onTrimmed() {} });
  assert.deepEqual(stream.args, ["id", -50]);
  stream.send({ number: 71, value: "a" });
  server.lose();
  stream = await server.accept();
  assert.deepEqual(stream.args, ["id", 71]);
  stream.end("The history begins at entry 90. (trimmed)");
  assert.deepEqual((await server.accept()).args, ["id", 0]);
});

test("Another history begins anew if the page can clear its list, and is refused otherwise", async context => {
  const firsts = [];
  const clearing = await begin(context, follow, { last: 50, onTrimmed: first => firsts.push(first) });
  const other = await begin(context, follow);
  for (const { server, stream } of [clearing, other]) {
    stream.send({ number: 3, value: "ann", historyId: "a" });
    server.lose();
    (await server.accept()).send({ Number: 4, Value: "bo", HistoryId: "b" }, { Number: 5, Value: "bo", HistoryId: "b" });
  }

  const anew = await clearing.server.accept();
  anew.send({ NUMBER: 1, VALUE: "bo", HISTORYID: "b" });
  await until(() => other.statuses.at(-1).startsWith("refused: Read gives another history"));

  assert.deepEqual([anew.args, firsts, clearing.values, clearing.errors], [["id", -50], [1], ["3 ann", "1 bo"], []]);
  assert.deepEqual([(await other.server.accept()).args, other.values], [["id", 3], ["3 ann"]]);
});

test("A deletion is announced once, also when the new history has another id", async context => {
  const firsts = [];
  const { server, stream, values } = await begin(context, follow, { onTrimmed: first => firsts.push(first) });
  stream.send({ number: 3, value: "old", historyId: "a" });
  stream.end("The history begins at entry 1. (trimmed)");
  (await server.accept()).send({ number: 1, value: "new", historyId: "b" });
  assert.deepEqual([firsts, values], [[1], ["3 old", "1 new"]]);
});

test("A page that cannot clear its list continues after deletions in its room, and never in another room", async context => {
  const { server, stream, values, errors, statuses } = await begin(context, follow);
  stream.send({ number: 3, value: "old", historyId: "a", roomTag: "ann" });
  stream.end("The history begins at entry 1. (trimmed)");
  (await server.accept()).send({ number: 1, value: "new", historyId: "b", roomTag: "ann" });
  server.lose();
  (await server.accept()).send({ number: 2, value: "too early", historyId: "c", roomTag: "ann" });
  const anew = await server.accept();
  anew.send({ number: 1, value: "newer", historyId: "c", roomTag: "ann" });
  anew.end("The history begins at entry 1. (trimmed)");
  (await server.accept()).send({ number: 1, value: "private", historyId: "d", roomTag: "bo" });
  await until(() => statuses.at(-1).startsWith("refused: Read gives another history"));

  assert.deepEqual([anew.args, values], [["id", 0], ["3 old", "1 new", "1 newer"]]);
  assert.match(errors.join(), /was deleted, and begins again/);
});

test("Edits reach their callbacks, and do not move the position", async context => {
  const edits = [];
  const { server, stream, values } = await begin(context, follow, {
    onReplaced: (value, number) => edits.push(`${number} ${value}`),
    onErased: number => edits.push(`${number} erased`),
  });
  stream.send(
    { number: 3, kind: "Appended", value: "a" }, { number: 1, kind: "replaced", value: "b" }, { Number: 2, Kind: 2, Value: null },
    { number: 9, kind: "Unknown" }, { number: 5, kind: 0, value: "c" }, { number: 3, kind: 1, value: "d" });
  server.lose();
  assert.deepEqual([(await server.accept()).args, values, edits], [["id", 5], ["3 a", "5 c"], ["1 b", "2 erased", "3 d"]]);
});

test("The callbacks of a follower never overlap, and a rejection is reported", async context => {
  const steps = [];
  const slowly = async name => {
    steps.push(`${name} begins`);
    await new Promise(resolve => setTimeout(resolve, 1));
    steps.push(`${name} ends`);
    if (name === "a") throw new Error("error");
  };
  const { stream } = await begin(context, follow, { callback: slowly, onTrimmed: () => slowly("trim"), onError: error => slowly(error.message) });
  stream.send({ number: 1, value: "a" }, { number: 2, value: "b" });
  stream.end("The history begins at entry 9.");
  await until(() => steps.length === 8);
  assert.deepEqual(steps, ["a", "error", "b", "trim"].flatMap(name => [`${name} begins`, `${name} ends`]));
});

test("The stream of a slow follower is closed until it has caught up, but not for edits", async context => {
  let release;
  const gate = new Promise(resolve => { release = resolve; });
  const edits = [];
  const { server, stream, values } = await begin(context, follow, { callback: () => gate, onReplaced: value => edits.push(value) });
  stream.send({ number: 1, value: "a" });
  for (let edit = 1; edit <= 2000; edit++) stream.send({ number: 1, kind: "Replaced", value: edit });
  for (let number = 2; number <= 2000; number++) stream.send({ number, value: "a" });
  await stream.cancelled();
  assert.deepEqual([values.length, server.streams().length], [1, 1]);
  release();
  assert.deepEqual([(await server.accept()).args, values.length, edits], [["id", 1001], 1001, [2000]]);
});

test("A slow watcher skips to the newest view", async context => {
  for (const callback of [() => { clock.now += 20; }, async () => {}]) {
    const { stream, values } = await begin(context, watch, { callback });
    stream.send(...[1, 2, 3, 4].map(snapshot));
    await until(() => values.at(-1) === 4);
    assert.deepEqual(values, [1, 4]);
    clock.now += 1000;
    await new Promise(resolve => setTimeout(resolve, 50));
  }
});

test("The status follows the connection and its streams", async context => {
  let { server, stream, statuses, shows } = await begin(context, watch);
  for (const [fail, status] of [
    [() => server.lose(), "reconnecting: The connection was reset."],
    [() => stream.end("You were removed. (removed)"), "refused: You were removed. (removed)"],
    [() => stream.end("An error occurred with your card."), "refused: An error occurred with your card."],
    [() => stream.end("An error occurred on the server while streaming results."), "reconnecting: An error occurred on the server while streaming results."],
  ]) {
    assert.notEqual(statuses.at(-1), "live");
    stream.send(snapshot(1));
    await shows("live");
    fail();
    stream = await server.accept();
    assert.ok(statuses.includes(status), statuses.join());
  }
  await server.connection.stop();
  await shows("refused: The connection is closed.");
});

const forbidden = "You are not allowed to read this room. (forbidden)";

test("A user who is admitted just after the stream has opened sees no refusal", async context => {
  const { server, stream, values, errors, statuses } = await begin(context, follow);
  stream.end(forbidden);
  (await server.accept()).send({ number: 1, value: "a" });
  await until(() => values.length > 0);
  assert.deepEqual([errors, statuses.slice(statuses.indexOf("live"))], [[], ["live", "reconnecting", "live"]]);
});

test("An overloaded instance is no refusal, and is asked again after a pause", async context => {
  const overloaded = "The server cannot take another watch now. Try again later. (overloaded)";
  const { server, stream, values, shows } = await begin(context, watch);
  const refusedAt = Date.now();
  stream.end(overloaded);
  await shows(`reconnecting: ${overloaded}`);
  (await server.accept()).send(snapshot(1));
  assert.ok(Date.now() - refusedAt >= 900);
  await until(() => values.length > 0);
});

test("A second refusal is reported, and so is the first after an item", async context => {
  const stranger = await begin(context, follow);
  stranger.stream.end(forbidden);
  (await stranger.server.accept()).end(forbidden);
  await stranger.shows(`refused: ${forbidden}`);

  const member = await begin(context, watch);
  member.stream.send(snapshot(1));
  member.stream.end(forbidden);
  await member.server.accept();
  assert.deepEqual([stranger.errors, member.errors], [[forbidden], [forbidden]]);
});

test("An expired login is reported once and to its own connection, and a new login ends the refusal", async context => {
  const expired = await begin(context, follow);
  const other = await begin(context, follow);
  other.server.refusals.push(...Array(1e4).fill("down"));
  other.server.lose();
  await new Promise(resolve => setTimeout(resolve, 50));
  expired.server.refusals.push(...Array(5).fill("Status code '401'"), "down");
  expired.server.lose();
  (await expired.server.accept()).send({ number: 1, value: "a" });
  await expired.shows("live");
  assert.deepEqual([expired.errors, other.errors], [["Status code '401'"], []]);
  assert.ok(expired.statuses.includes("refused: Status code '401'"));
});

test("A close by the server is reported, and is final only if the server says so", async context => {
  const { server, errors, shows } = await begin(context, watch);
  server.close("Try again.", true);
  await server.accept();
  server.close("You are banned.", false);
  await shows("refused: Server returned an error on close: You are banned.");
  assert.deepEqual(errors.map(error => error.split(": ")[1]), ["Try again.", "You are banned."]);
});

test("Only the default server timeout is lowered", context => {
  const connections = [createServer(context).connection, createServer(context).connection];
  connections[1].serverTimeoutInMilliseconds = 60000;
  for (const connection of connections) watchStatus(connection, () => {})();
  assert.deepEqual(connections.map(connection => connection.serverTimeoutInMilliseconds), [20000, 60000]);
});

test("A transport that does not open is closed, and the next one gets more time", context => {
  const timers = context.mock.method(globalThis, "setTimeout", () => {});
  class Socket extends EventTarget {
    close() { this.isClosed = true; }
  }
  const options = withConnectTimeout({ WebSocket: Socket, withCredentials: false });
  const first = new options.WebSocket();
  timers.mock.calls[0].arguments[0]();
  new options.WebSocket().dispatchEvent(new Event("open"));
  new options.WebSocket();
  assert.deepEqual(timers.mock.calls.map(call => call.arguments[1]), [5000, 10000, 5000]);
  timers.mock.restore();
  assert.deepEqual([first.isClosed, options.timeout, options.withCredentials], [true, 10000, false]);
});

test("Without onTrimmed, a trim is an error", async context => {
  const { server, stream, errors } = await begin(context, follow);
  stream.end("The history begins at entry 3.");
  assert.deepEqual([(await server.accept()).args, errors], [["id", 0], ["The history begins at entry 3."]]);
});

test("A refusal that names an entry does not move a follower", async context => {
  const { server, stream } = await begin(context, follow, { after: 9 });
  stream.end("Your plan begins at entry 3. (plan)");
  assert.deepEqual((await server.accept()).args, ["id", 9]);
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
  assert.throws(() => follow(connection, "Lines", [], () => {}, { last: 0 }), /"last" must be a whole number from 1 to 1000/);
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

test("A refusal that arrives with the handshake is final, unlike a request to reconnect", async context => {
  for (const reason of ["Connection closed with an error. HubException: Go away.", undefined]) {
    const { connection, closeWithHandshake } = createServer(context);
    const errors = [];
    let status;
    context.after(watchStatus(connection, next => { status = next; }));
    closeWithHandshake("Connect again.", true);
    closeWithHandshake(reason, false);
    await startWithRetry(connection, { onError: error => errors.push(error.message.replace("Server returned an error on close: ", "")) });
    assert.deepEqual([connection.state, errors], ["Disconnected", reason ? ["Connect again.", reason] : ["Connect again."]]);
    await until(() => status === "refused");
  }
});

test("An attempt does not wait for a token that never comes", async () => {
  const tokens = [new Promise(() => {}), "token"];
  const { accessTokenFactory } = withConnectTimeout({ accessTokenFactory: () => tokens.shift(), timeout: 1 });
  await assert.rejects(Promise.race([accessTokenFactory(), new Promise(resolve => setTimeout(resolve, 2))]), /has not returned a token/);
  assert.equal(await accessTokenFactory(), "token");
  assert.equal(withConnectTimeout().accessTokenFactory, undefined);
});

test("Reconnect delays are random, and grow up to five seconds", context => {
  context.mock.method(Math, "random", () => 0.5);
  assert.deepEqual([0, 1, 4, 1e6].map(previousRetryCount => retryForever.nextRetryDelayInMilliseconds({ previousRetryCount })), [250, 500, 2500, 2500]);
});

const unexpected = "An unexpected error occurred invoking 'Pay' on the server.";

test("Commands wait for the connection, and are repeated in order with their keys and arguments after a reconnect", async context => {
  const server = createServer(context);
  const order = { amount: 1 };
  const results = [command(server.connection, "Pay", [order]), command(server.connection, "Pay", ["b"])];
  order.amount = 2;
  await server.connection.start();
  const before = [(await server.call(0)).args, (await server.call(1)).args];
  server.lose();

  const first = await server.call(2);
  results.push(command(server.connection, "Pay", ["c"]));
  assert.equal(server.calls().length, 3);
  first.reply(1);
  const second = await server.call(3);
  second.reply(2);
  const third = await server.call(4);
  third.reply(3);

  assert.deepEqual(await Promise.all(results), [1, 2, 3]);
  assert.deepEqual([first.args, second.args], before);
  assert.deepEqual([first, second, third].map(({ args }) => [args[0], args[1].replace(/[0-9a-f]{32}/, "page")]),
    [[{ amount: 1 }, "command(page-user-tag1,1,1)"], ["b", "command(page-user-tag1,2,1)"], ["c", "command(page-user-tag2,3,3)"]]);
});

// CommandHistorySpecs takes the .NET client through the same table.
for (const { name, hasNoTags, attempts, outcome } of require("./command-histories.json")) {
  test(name, async context => {
    const server = createServer(context);
    const controller = new AbortController();
    server.users.hasNoTags = hasNoTags;
    await server.connection.start();

    const ended = command(server.connection, "Pay", [], { signal: controller.signal }).then(
      result => ({ result }),
      ({ mayHaveHappened, code, message }) => ({ mayHaveHappened, ...(typeof code === "string" && { code }), ...(outcome.message && { message }) }));
    for (const [index, attempt] of attempts.entries()) {
      const call = await server.call(index);
      if (attempt.lose) server.lose();
      else if (attempt.close) server.close(attempt.close, true);
      else if (attempt.abort) controller.abort();
      else if (attempt.error) call.fail(attempt.error);
      else call.reply(attempt.result);
    }

    assert.deepEqual(await ended, outcome);
    const keys = server.calls().map(call => call.arguments[0]);
    assert.deepEqual(keys, attempts.map(() => keys[0]));
    assert.equal(keys[0].replace(/[0-9a-f]{32}/, "page"), hasNoTags ? "command(page,1,1)" : "command(page-user-tag1,1,1)");
  });
}

test("A command that is given during a reconnect belongs to the last user, and one before a start to the next", async context => {
  const server = createServer(context);
  const userOf = async index => {
    const call = await server.call(index);
    call.reply();
    return /-user-(\w+)/.exec(call.args[0])[1];
  };
  await startWithRetry(server.connection);
  await until(() => server.users.count === 1);

  server.lose();
  const during = command(server.connection, "Pay");
  assert.equal(await userOf(0), "tag1");
  await during;
  await server.connection.stop();
  const before = command(server.connection, "Pay");
  await server.connection.start();

  assert.equal(await userOf(1), "tag3");
  await before;
});

test("An argument that cannot be serialized fails only its own command", async context => {
  const server = createServer(context);
  await server.connection.start();
  const cycle = {};
  cycle.self = cycle;
  class Broken {
    toJSON() { throw new Error("Broken."); }
  }

  const failed = [1n, cycle, new Broken()].map(argument =>
    assert.rejects(command(server.connection, "Pay", [argument]), { code: "invalid-argument", mayHaveHappened: false }));
  const next = command(server.connection, "Pay", ["fine"]);
  (await server.call(0)).reply(1);

  assert.equal(await next, 1);
  await Promise.all(failed);
});

test("An argument that JSON would change, or that is too deep for the server, is not sent", async context => {
  const server = createServer(context);
  await server.connection.start();
  const nested = levels => JSON.parse("[".repeat(levels) + "]".repeat(levels));
  class Line {
    price = -Infinity;
  }
  class Secret {
    #text = "hidden";
    get text() { return this.#text; }
  }
  class Ping {
    describe() {}
  }

  for (const [argument, message] of [
    [NaN, /Argument 2 is NaN/],
    [{ lines: [new Line()] }, /\$\.lines\[0\]\.price is -Infinity/],
    [{ due: new Date("soon") }, /\$\.due is an invalid date/],
    [{ hours: new Map([["Monday", 8]]) }, /\$\.hours is a Map/],
    [new Set(["a"]), /is a Set/],
    [new FormData(), /\$ is a FormData, which JSON turns into \{\}\. Convert it with Object\.fromEntries/],
    [{ query: new URLSearchParams("a=1") }, /\$\.query is a URLSearchParams/],
    [{ photo: new File(["a"], "a.png") }, /\$\.photo is a File/],
    [[new ArrayBuffer(1)], /\$\[0\] is an ArrayBuffer/],
    [{ note: Promise.resolve("a") }, /is a Promise.*Await it/],
    [{ tags: ["a"].values() }, /is an Array Iterator.*Array\.from/],
    [new Error("a"), /is an Error/],
    [/a/, /is a RegExp/],
    [new Secret(), /is a Secret/],
    [Object.create({ inherited: 1 }), /is an Object/],
    [nested(63), /over 62 levels/],
  ]) {
    await assert.rejects(command(server.connection, "Pay", ["id", argument], { timeout: 1000 }), { code: "invalid-argument", mayHaveHappened: false, message });
  }
  const empty = [{}, [], Object.create(null), new Ping(), runInNewContext("({})"), new Proxy({}, {}), new String(""), new URL("http://a/")];
  const valid = command(server.connection, "Pay", [nested(62), { due: new Date(0), note: undefined, none: { toJSON: () => null }, large: 1e300 }, empty]);
  const { args, reply } = await server.call(0);
  reply(1);

  assert.deepEqual(args[1], { due: "1970-01-01T00:00:00.000Z", none: null, large: 1e300 });
  assert.deepEqual(args[2], [{}, [], {}, {}, {}, {}, "", "http://a/"]);
  assert.equal(await valid, 1);
});

test("A hub method without a parameter for the key gets advice", async context => {
  const server = createServer(context);
  await server.connection.start();
  const result = command(server.connection, "Pay");
  (await server.call(0)).fail("Failed to invoke 'Pay' due to an error on the server.");
  await assert.rejects(result, { message: /a string for the key\.$/, mayHaveHappened: false });
});

test("A command that cannot be sent is repeated, and does not count as refused", async context => {
  const server = createServer(context);
  await startWithRetry(server.connection);
  const { send } = server.transport;
  const failures = [
    "WebSocket is not in the OPEN state", new TypeError("Failed to fetch"), new Error("Cannot send until the transport is connected"),
    new Error("No token. (401)"), Object.assign(new Error("Bad Gateway"), { statusCode: 502 }),
  ].flatMap(failure => Array(5).fill(failure));
  server.transport.send = text => failures.length > 0 ? Promise.reject(failures.shift()) : send(text);

  const result = command(server.connection, "Pay");
  (await server.call(0)).reply(1);

  assert.equal(await result, 1);
});

test("A command that is too large for the server is given up, and the next one goes on", async context => {
  const server = createServer(context);
  await server.connection.start();

  const large = assert.rejects(command(server.connection, "Pay", ["large"]), { code: "outcome-unknown", message: /MaximumReceiveMessageSize/ });
  const next = command(server.connection, "Pay", ["small"]);
  for (let index = 1; index <= 4; index++) {
    await server.call(index);
    server.close("Connection closed with an error.", true);
  }
  const last = await server.call(5);
  last.reply(1);

  assert.equal(last.args[0], "small");
  assert.equal(await next, 1);
  await large;
});

test("A command that was never sent has not happened, and its outcome is unknown after a sleep and when its hub keeps throwing", async context => {
  const server = createServer(context);
  const unknown = { code: "outcome-unknown", mayHaveHappened: true, message: /^Pay: outcome unknown/ };
  await assert.rejects(command(server.connection, "Pay", [], { timeout: 1 }), { code: "unavailable", mayHaveHappened: false });
  await server.connection.start();

  const broken = command(server.connection, "Pay");
  for (let index = 0; index < 4; index++) (await server.call(index)).fail(unexpected);
  await assert.rejects(broken, unknown);

  const slept = command(server.connection, "Pay");
  await server.call(4);
  const later = Date.now() + 3600000;
  context.mock.method(Date, "now", () => later);
  server.lose();
  await assert.rejects(slept, unknown);
  assert.equal(server.calls().length, 5);
});

test("A command ends with its signal, and refuses bad arguments", async context => {
  const { connection } = createServer(context);
  const controller = new AbortController();
  const result = command(connection, "Pay", [], { signal: controller.signal });
  controller.abort(new Error("Left."));

  await assert.rejects(result, error => error === controller.signal.reason && error.mayHaveHappened === false);
  await assert.rejects(command(connection, "Pay", [], { signal: AbortSignal.abort("Gone.") }), { message: "Gone.", mayHaveHappened: false });
  await assert.rejects(command(connection, "Pay", "a"), { name: "TypeError", mayHaveHappened: false });
  await assert.rejects(command(connection, "Pay", [], { timeout: Infinity }), { name: "RangeError", mayHaveHappened: false });
});

test("A follower with the cursor of an earlier one continues there, and notices another history", async context => {
  const [cursor, firsts] = [{}, []];
  const earlier = await begin(context, follow, { last: 50, cursor });
  earlier.stream.send({ number: 7, value: "a", historyId: "a" });
  earlier.stop();

  const { server, stream, values } = await begin(context, follow, { last: 50, cursor, onTrimmed: first => firsts.push(first) });
  stream.send({ number: 8, value: "b", historyId: "b" });

  assert.deepEqual([stream.args, (await server.accept()).args, firsts, values], [["id", 7], ["id", -50], [1], []]);
});
