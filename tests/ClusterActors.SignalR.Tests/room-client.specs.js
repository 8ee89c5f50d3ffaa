// The rooms of live.js with Microsoft's HubConnection on a scripted transport. LiveScriptSpecs runs this file.
// usage: node room-client.specs.js SIGNALR_JS LIVE_JS
const assert = require("node:assert/strict");
const { test } = require("node:test");
const { clock, createServer, holdLongTimers, idle, item, refusal, snapshot, track, until } = require("./scripted-hub.js");

const { command, connectRooms, roomsOf, startWithRetry } = ClusterActors;

const unavailable = { kind: "unavailable", code: "unavailable", message: "The server is not available.", mayHaveHappened: false };
const failed = { kind: "failed", code: "failed", message: "An error has occurred on the server.", mayHaveHappened: false };
const unknownMethod = name => `Failed to invoke '${name}' due to an error on the server. HubException: Method does not exist.`;

const add = card => ({ optimistic: view => [...view, card] });

/** Returns a page that watches an empty board. */
async function begin(context, callback) {
  const [server, views, errors] = [createServer(context), [], []];
  const rooms = roomsOf(server.connection);
  const board = rooms.get("board", "a");
  const stop = board.watch(view => {
    views.push(view);
    return callback?.(view, board);
  }, { onError: error => errors.push(error.code ?? error.message) });
  context.after(stop);
  await startWithRetry(server.connection);
  const stream = await server.accept();
  stream.send(item(0, []));
  await idle();
  return { server, rooms, board, views, errors, stop, stream };
}

function connect(server, options) {
  const builder = { withUrl: () => builder, withAutomaticReconnect: () => builder, build: () => server.connection };
  return connectRooms("/rooms", { signalR: { HubConnectionBuilder: class { constructor() { return builder; } } }, ...options });
}

/** Gives the global object the events of a window. The returned function raises one, and tells whether it was cancelled. */
function useWindow(context) {
  const events = new EventTarget();
  const members = {
    addEventListener: events.addEventListener.bind(events),
    removeEventListener: events.removeEventListener.bind(events),
    location: new URL("http://app.test/"),
  };
  Object.assign(globalThis, members);
  context.after(() => Object.keys(members).forEach(name => delete globalThis[name]));
  return type => !events.dispatchEvent(new Event(type, { cancelable: true }));
}

test("A call resolves when the view has its version, also if the view has not changed", async context => {
  const { server, board, views, stream } = await begin(context);
  for (const [version, view] of [[2, ["a"]], [4, undefined]]) {
    const call = track(board.call("Add"));
    (await server.call(version / 2 - 1)).reply({ epoch: 1, version, value: 7 });
    stream.send(item(version - 1));
    await idle();
    assert.equal(call.outcome, undefined);
    stream.send(item(version, view));
    await idle();
    assert.deepEqual(call.outcome, { value: 7 });
  }
  assert.deepEqual(views, [[], ["a"]]);
});

test("A call resolves at its reply without a watch or a version, and when the watch ends or its view stays away", async context => {
  const elapse = holdLongTimers(context);
  const { server, rooms, board, stop } = await begin(context);
  const calls = [rooms.get("board", "b").call("Add"), board.call("Query"), board.call("Add")].map(track);
  for (const [index, version] of [{ epoch: 1, version: 1 }, {}, { epoch: 1, version: 1 }].entries()) (await server.call(index)).reply({ ...version, value: 7 });
  await idle();
  assert.deepEqual(calls.map(call => call.outcome), [{ value: 7 }, { value: 7 }, undefined]);
  elapse(10000);
  await until(() => calls[2].outcome?.value === 7);

  const last = board.call("Add");
  (await server.call(3)).reply({ epoch: 1, version: 2, value: 8 });
  await idle();
  stop();
  assert.equal(await last, 8);
});

test("After a move or a restore, a new stream shows the room's view although its version is lower", async context => {
  const { server, board, views, stream } = await begin(context);
  stream.send(item(50, ["lost"]));
  const call = board.call("Add", {}, add("a"));
  (await server.call(0)).reply({ epoch: 2, version: 1 });
  stream.send(item(0, ["lost", "a"], 3));
  await stream.cancelled();
  const next = await server.accept();
  next.send(item(0, ["a"], 3));
  await call;
  next.send(item(0, ["restored"], 4));
  assert.deepEqual(views, [[], ["lost"], ["lost", "a"], ["a"], ["restored"]]);
});

test("A call waits for a slow callback, but not for one that awaits it", async context => {
  const elapse = holdLongTimers(context);
  const steps = {};
  const { server, board, views, stream } = await begin(context, ([card], room) => steps[card]?.(room));
  let finish, inner;
  steps.slow = () => new Promise(resolve => { finish = resolve; });
  steps.direct = room => room.call("Add");
  steps.later = room => idle().then(() => (inner = room.call("Add")));

  const outer = track(board.call("Add"));
  stream.send(item(0, ["slow"]), item(1, ["direct"]));
  (await server.call(0)).reply({ epoch: 1, version: 1 });
  await idle();
  assert.equal(outer.outcome, undefined);
  finish();
  await until(() => outer.outcome);
  (await server.call(1)).reply({ epoch: 1, version: 2 });
  stream.send(item(2, ["later"]));
  (await server.call(2)).reply({ epoch: 1, version: 3 });
  stream.send(item(3, ["last"]));
  await idle();
  elapse(1000);
  await inner;
  await until(() => views.at(-1)[0] === "last");
});

test("An optimistic change appears at once, once, and goes with a refusal", async context => {
  const { server, board, views, stream } = await begin(context);
  const card = { title: "a" };
  const [kept, refused] = [board.call("Add", {}, add(card)), board.call("Add", {}, add("b"))];
  assert.deepEqual(views.at(-1), [card, "b"]);
  assert.deepEqual([views.at(-1), views.at(-1)[0], card].map(Object.isFrozen), [true, true, false]);

  stream.send(item(1, [card]));
  (await server.call(0)).reply({ epoch: 1, version: 1 });
  await kept;
  (await server.call(1)).reply(refusal("No."));

  await assert.rejects(refused, { code: "refused", mayHaveHappened: false });
  assert.deepEqual(views, [[], [card], [card, "b"], [card, "b"], [card]]);
});

test("An optimistic function that throws or returns nothing is reported once, and its call goes on", async context => {
  const { server, board, views, errors, stream } = await begin(context);
  const calls = [view => view.push("a"), () => {}].map(optimistic => board.call("Add", {}, { optimistic }));
  stream.send(item(2, ["a", "b"]));
  for (const version of [1, 2]) (await server.call(version - 1)).reply({ epoch: 1, version });
  await Promise.all(calls);
  assert.deepEqual(views, [[], ["a", "b"]]);
  assert.match(errors.join("|"), /^[^|]*not extensible\|An optimistic function must return[^|]*$/);
});

test("Views wait for the reply to an optimistic call only for a limited time", async context => {
  const elapse = holdLongTimers(context);
  const { server, board, views, stream } = await begin(context);
  const call = board.call("Add", {}, add("a"));
  const attempt = await server.call(0);
  stream.send(item(2, ["a", "other"]));
  assert.deepEqual(views.at(-1), ["a"]);
  elapse(30000);
  assert.deepEqual(views.at(-1), ["a", "other"]);
  attempt.reply({ epoch: 1, version: 1 });
  await call;
});

test("Calls to one room are in flight together and are repeated in order, while a lost room delays no other", async context => {
  const server = createServer(context);
  const rooms = roomsOf(server.connection);
  await server.connection.start();
  const lost = Array.from({ length: 40 }, (_, title) => rooms.get("board", "lost").call("Rename", { title }));
  await server.call(31);
  const healthy = rooms.get("board", "healthy").call("Rename");
  (await server.call(32)).reply({ value: "fine" });
  assert.equal(await healthy, "fine");

  for (let index = 0; index < 32; index++) (await server.call(index)).reply(unavailable);
  for (let title = 0; title < 40; title++) {
    const { args: [, , , input, key], reply } = await server.call(33 + title);
    assert.deepEqual([input.title, key.split(",")[1]], [title, `${title + 1}`]);
    reply({ value: title });
  }
  assert.deepEqual([0, 1, 33, 34].map(index => server.calls()[index].arguments[4].split(",").slice(1).join()), ["1,1)", "2,1)", "1,1)", "2,1)"]);
  assert.equal((await Promise.all(lost)).at(-1), 39);
});

test("A call ends as the errors of its attempts say, with a message for the user", async context => {
  const server = createServer(context);
  const board = roomsOf(server.connection).get("board", "a");
  await server.connection.start();
  const unsure = error => ({ ...error, mayHaveHappened: true });
  const denied = "Failed to invoke 'ClusterActors.Call' because user is unauthorized";
  let index = 0;
  for (const [replies, code, mayHaveHappened, message] of [
    [[refusal("Sold (sorry)", "unavailable")], "unavailable", false, "Sold (sorry)"],
    [[unsure(unavailable), refusal("Sold.", "sold")], "sold", true, "Sold."],
    [[...Array(5).fill(unavailable), ...Array(4).fill(failed)], "failed", false, "An error has occurred on the server. Nothing has changed."],
    [[unsure(failed), failed, failed, { ...failed, kind: "later" }], "outcome-unknown", true, /Check whether it has taken effect/],
    [["HubException: Sold. (sold)", denied], "forbidden", true, "You are not allowed to do this."],
  ]) {
    const ended = assert.rejects(board.call("Add"), { code, mayHaveHappened, message });
    for (const reply of replies) (await server.call(index++))[typeof reply === "string" ? "fail" : "reply"](reply);
    await ended;
  }
});

test("On an old instance, a page sends nothing and reconnects, says not-offered after a time, and goes on at a new one", async context => {
  const elapse = holdLongTimers(context);
  let now = Date.now();
  context.mock.method(Date, "now", () => now);
  const [server, errors] = [createServer(context), []];
  server.transport.features.inherentKeepAlive = false;
  server.greetings.error = unknownMethod("ClusterActors.Hello");
  let reconnects = 0;
  server.connection.onreconnected(() => reconnects++);
  const board = connect(server).get("board", "a");
  context.after(board.watch(() => {}, { onError: error => errors.push(error.code) }));
  const [brief, patient] = [board.call("Add", {}, { timeout: 60000 }), board.call("Add")];

  // The scripted replies come sooner than the server timeout that ends a connection, unless the retries pause.
  context.mock.method(Math, "random", () => 0.004);
  await until(() => reconnects >= 2);
  assert.deepEqual(errors, []);
  now += 30000;
  await until(() => errors.length > 0);
  elapse(60000);
  await assert.rejects(brief, { code: "not-offered", mayHaveHappened: false });
  assert.deepEqual([server.calls(), server.streams()], [[], []]);

  server.greetings.error = undefined;
  await server.accept();
  const replies = setInterval(async () => server.calls().length > 0 && (await server.call(server.calls().length - 1)).reply({ value: 1 }), 1);
  context.after(() => clearInterval(replies));
  assert.deepEqual([await patient, errors, server.connection.serverTimeoutInMilliseconds], [1, ["not-offered"], 20000]);
});

test("A connection that the page has built stays on an old instance, where its commands work", async context => {
  const server = createServer(context);
  server.transport.features.inherentKeepAlive = false;
  server.greetings.error = unknownMethod("ClusterActors.Hello");
  server.connection.onreconnecting(() => assert.fail("It has reconnected."));
  roomsOf(server.connection);
  await startWithRetry(server.connection);
  const paid = command(server.connection, "Pay");
  await until(() => server.greetings.count > 3);
  (await server.call(0)).reply(5);
  assert.deepEqual([await paid, server.calls().length], [5, 1]);
});

test("A follow continues at the first entry that the error names, and takes no words of a refusal for that", async context => {
  const [server, seen] = [createServer(context), []];
  const options = { after: 3, onTrimmed: first => seen.push(first), onError: error => seen.push(error.code) };
  context.after(roomsOf(server.connection).get("board", "a").follow(() => {}, options));
  await server.connection.start();
  (await server.accept()).send({ error: refusal("The history of a begins at entry 9.", "closed-today") });
  (await server.accept()).send({ error: { ...refusal("Gone.", "trimmed"), first: 7 } });
  await server.accept();
  assert.deepEqual([seen, server.streams().map(stream => stream.arguments[2])], [["closed-today", 7], [3, 3, 0]]);
});

test("A socket that has opened is not closed, although its package has dropped the listeners", context => {
  const elapse = holdLongTimers(context);
  class Socket {
    readyState = 0;
    addEventListener() {}
    close() { this.readyState = 3; }
  }
  const { WebSocket } = ClusterActors.withConnectTimeout({ WebSocket: Socket });
  const [open, frozen] = [Object.assign(new WebSocket(), { readyState: 1 }), new WebSocket()];
  elapse(5000);
  assert.deepEqual([open.readyState, frozen.readyState], [1, 3]);
});

test("A call with more bytes than the hub takes is not sent, and the next one is", async context => {
  const server = createServer(context);
  server.hello.maxCallBytes = 100;
  const board = roomsOf(server.connection).get("board", "a");
  const [large, small] = ["\u00e4", "a"].map(letter => board.call("Add", { text: letter.repeat(50) }));
  await server.connection.start();
  await assert.rejects(large, { code: "too-large", mayHaveHappened: false });
  (await server.call(0)).reply({ value: 1 });
  assert.deepEqual([await small, server.calls().length], [1, 1]);
});

test("With views that have no versions, a call resolves at its reply, and its optimistic change lasts until the next view", async context => {
  const { server, board, views, stream } = await begin(context);
  stream.send(snapshot(["a"]));
  const call = board.call("Add", {}, add("b"));
  (await server.call(0)).reply({ epoch: 1, version: 2, value: 3 });
  assert.equal(await call, 3);
  stream.send(snapshot(["a", "b", "other"]));
  assert.deepEqual(views, [[], ["a"], ["a", "b"], ["a", "b", "other"]]);
});

test("A store shares the stream, survives strict mode, and shows a refusal in place of the view", async context => {
  const { server, rooms, board, errors, stop, stream } = await begin(context);
  assert.equal(rooms.get("board", "a"), board);
  board.view.subscribe(() => {})();
  stop();
  context.after(board.view.subscribe(() => {}));
  await idle();
  assert.deepEqual([board.view.get(), server.streams().length], [{ view: [], error: undefined }, 1]);
  assert.equal(board.view.get(), board.view.get());

  context.mock.method(Math, "random", () => 0.99);
  stream.send({ error: refusal("You are no member.", "forbidden") });
  await until(() => board.view.get().error);
  assert.deepEqual([board.view.get().view, board.view.get().error.code, errors], [undefined, "forbidden", []]);
  assert.equal(board.view.get().isRefused, true);

  const joined = board.call("Join");
  (await server.call(0)).reply({ epoch: 1, version: 1 });
  (await server.accept()).send(item(1, ["again"]));
  await joined;
  assert.deepEqual(board.view.get(), { view: ["again"], error: undefined });
});

test("A watch gets its view again after a reconnect and after a failure, also if that is the same number", async context => {
  const { server, board, views, errors, stream } = await begin(context);
  stream.send(item(1, 7));
  server.lose();
  const second = await server.accept();
  second.send(item(1, 7));
  second.send({ error: unavailable });
  const third = await server.accept();
  third.send(item(1, 7));
  third.send(item(2));
  await idle();
  assert.deepEqual([views, errors, board.view.get()], [[[], 7, 7, 7], ["unavailable"], { view: 7, error: undefined }]);
});

test("Each error of a stream has a code", async context => {
  let { server, errors, stream } = await begin(context);
  for (const end of [refusal("Sold.", "sold"), refusal("Sold (sorry)"), "An error occurred on the server. (sold)", unavailable, undefined]) {
    if (typeof end === "object") stream.send({ error: end });
    else stream.end(end);
    stream = await server.accept();
  }
  stream.send({ epoch: 1, version: 1, patch: [{ op: "remove", path: "/none/left" }] });
  await server.accept();
  assert.deepEqual(errors, ["sold", "refused", "failed", "unavailable", "unavailable", "failed"]);
});

test("Presence gives the whole list, and begins anew after a reconnect", async context => {
  const [server, lists] = [createServer(context), []];
  context.after(roomsOf(server.connection).get("board", "a").presence(users => lists.push(users)));
  await server.connection.start();
  (await server.accept()).send({ joined: ["bo", "ann"], left: [] }, { joined: ["cy"], left: ["bo"] });
  server.lose();
  (await server.accept()).send({ joined: ["ann"], left: [] });
  assert.deepEqual(lists, [["ann", "bo"], ["ann", "cy"], ["ann"]]);
});

test("Older entries come oldest first, also through a reconnect and a stream without its end, and a refusal rejects", async context => {
  const server = createServer(context);
  const board = roomsOf(server.connection).get("board", "a");
  const read = board.older({ before: 9, limit: 2 });
  await server.connection.start();
  (await server.accept()).send({ number: 8, value: "b" });
  server.lose();
  const partial = await server.accept();
  partial.send({ number: 8, value: "b" });
  partial.end();
  const stream = await server.accept();
  stream.send({ number: 8, value: "b" }, { number: 7, value: "a" }, { end: true });
  assert.deepEqual([stream.args, await read], [["board", "a", 9, 2], [{ number: 7, value: "a" }, { number: 8, value: "b" }]]);

  const old = board.older();
  (await server.accept()).send({ error: refusal("No history.", "not-offered") });
  await assert.rejects(old, { code: "not-offered" });
  await assert.rejects(board.older({ limit: 0 }), { code: "invalid-argument" });
});

test("connectRooms tries again after a failure and a denial, and close ends its calls", async context => {
  const elapse = holdLongTimers(context);
  const [server, errors] = [createServer(context, "down", "Status code '401'", "Status code '401'"), []];
  const rooms = connect(server, { onError: error => errors.push(error.code) });
  context.after(rooms.status.subscribe(() => {}));
  const [first, second] = [rooms.get("board", "a").call("Add"), track(rooms.get("board", "a").call("Add"))];
  await until(() => rooms.status.get().status === "refused");
  await until(() => elapse(5000) ?? rooms.status.get().status === "live");
  (await server.call(0)).reply({ value: 1 });
  assert.equal(await first, 1);

  await rooms.close();

  await assert.rejects(rooms.get("board", "a").call("Add"), { code: "closed", mayHaveHappened: false });
  await assert.rejects(rooms.get("board", "a").older(), { code: "closed" });
  assert.deepEqual([second.outcome, rooms.status.get().error.code, errors], [{ code: "closed" }, "closed", ["unavailable", "unauthorized"]]);
});

test("An optimistic change stays for its whole time, although an earlier call has stopped waiting for its view", async context => {
  const elapse = holdLongTimers(context);
  const { server, board, views, stream } = await begin(context);
  const [first, second] = ["a", "b"].map(card => track(board.call("Add", {}, add(card))));
  (await server.call(0)).reply({ epoch: 1, version: 1 });
  stream.send(item(2, ["a", "other"]));
  await idle();

  elapse(10000);
  await idle();
  assert.deepEqual([views.at(-1), first.outcome, second.outcome], [["a", "b"], { value: undefined }, undefined]);

  (await server.call(1)).reply({ epoch: 1, version: 3 });
  stream.send(item(3, ["a", "other", "b"]));
  await until(() => second.outcome);
  assert.deepEqual(views.at(-1), ["a", "other", "b"]);
});

test("A call that has only waited behind others names the page's queue, and one without a connection names the server", async context => {
  const elapse = holdLongTimers(context);
  const server = createServer(context);
  const board = roomsOf(server.connection).get("board", "a");
  await assert.rejects(board.call("Add", {}, { timeout: 1 }), { message: /^The server is not available/ });
  await startWithRetry(server.connection);
  const ahead = Array.from({ length: 32 }, () => board.call("Add").catch(error => error.code));
  const queued = board.call("Add", {}, { timeout: 60000 });
  await server.call(31);

  elapse(60000);

  await assert.rejects(queued, { code: "unavailable", mayHaveHappened: false, message: /in the page's queue/ });
  elapse(120000);
  assert.deepEqual(new Set(await Promise.all(ahead)), new Set(["outcome-unknown"]));
});

test("The browser asks before it unloads a page with a pending call or command, unless the page turns that off", async context => {
  const raise = useWindow(context);
  for (const [ofConnection, ofCall, asks] of [[undefined, undefined, true], [undefined, false, false], [false, undefined, false], [false, true, true]]) {
    const server = createServer(context);
    const rooms = connect(server, { confirmUnload: ofConnection });
    const options = { confirmUnload: ofCall };
    assert.equal(raise("beforeunload"), false);
    const call = rooms.get("board", "a").call("Add", {}, options);
    assert.equal(raise("beforeunload"), asks);
    const attempt = await server.call(0);
    const refused = command(rooms.connection, "Pay", [], options);
    attempt.reply({});
    await call;
    assert.equal(raise("beforeunload"), asks);
    (await server.call(1)).fail("Failed to invoke 'Pay' because user is unauthorized");
    await assert.rejects(refused);
    assert.equal(raise("beforeunload"), false);
  }
});

test("The status counts the pending calls, and follows the browser's network until the connection proves it wrong", async context => {
  const elapse = holdLongTimers(context);
  const raise = useWindow(context);
  const { server, rooms } = await begin(context);
  let shown;
  context.after(rooms.status.subscribe(() => {
    const { status, pending } = rooms.status.get();
    shown = `${status} ${pending}`;
  }));
  const shows = async expected => {
    for (let round = 0; round < 3; round++) await idle();
    assert.equal(shown, expected);
  };
  await shows("live 0");
  raise("offline");
  const calls = ["b", "c"].map(id => rooms.get("board", id).call("Add"));
  await shows("reconnecting 2");
  raise("online");
  await shows("live 2");
  for (const index of [0, 1]) (await server.call(index)).reply({});
  await Promise.all(calls);

  raise("offline");
  await shows("reconnecting 0");
  elapse(21000);
  await shows("live 0");
});

test("A store's listener is called once per task, and pauses if the render after it is slow", async context => {
  const { board, stop, stream } = await begin(context);
  const rendered = [];
  let renderTime = 0;
  context.after(board.view.subscribe(() => queueMicrotask(() => {
    clock.now += renderTime;
    rendered.push(board.view.get().view);
  })));
  stop();
  await idle();

  for (const view of [1, 2, 3]) {
    stream.send(item(view, view));
    await Promise.resolve();
  }
  await until(() => rendered.at(-1) === 3);
  assert.deepEqual(rendered.splice(0), [[], 1, 3]);

  await idle();
  renderTime = 500;
  const pauses = context.mock.method(globalThis, "setTimeout", () => {});
  for (const view of [4, 5, 6]) {
    stream.send(item(view, view));
    await idle();
  }
  pauses.mock.restore();
  renderTime = 0;
  clock.now += 250;
  const [[endPause, pause]] = pauses.mock.calls.map(call => call.arguments);
  endPause();
  await idle();
  assert.deepEqual([rendered, pause], [[4, 6], 250]);
});

test("Calls renew a cookie in time and ever more rarely, and a page with a token makes no request", async context => {
  useWindow(context);
  let now = 1e12;
  context.mock.method(Date, "now", () => now);
  const requests = [];
  context.mock.method(globalThis, "fetch", async (url, { method, credentials }) => requests.push({ age: now - 1e12, url, method, credentials }));
  const pages = [{}, { accessTokenFactory: () => "token" }].map(options => {
    const server = createServer(context);
    server.transport.baseUrl = "http://app.test/rooms?tenant=a";
    return { server, board: connect(server, options).get("board", "a") };
  });

  for (let index = 0; index < 200; index++, now += 3000) {
    for (const { server, board } of pages) {
      const call = board.call("Add");
      (await server.call(index)).reply({});
      await call;
    }
  }

  const url = "http://app.test/rooms/negotiate?tenant=a&negotiateVersion=renew-cookie";
  assert.deepEqual(requests[0], { age: 6000, url, method: "POST", credentials: "include" });
  assert.ok(requests.length > 10 && requests.length < 20, `${requests.length} requests`);
  assert.ok(requests.slice(1).every(({ age }, index) => age > requests[index].age && age - requests[index].age <= age / 2));
});
