// The watched queries of live.js with Microsoft's HubConnection on a scripted transport. LiveScriptSpecs runs this file.
// usage: node room-query.specs.js SIGNALR_JS LIVE_JS
const assert = require("node:assert/strict");
const { test } = require("node:test");
const { setFlagsFromString } = require("node:v8");
const { runInNewContext } = require("node:vm");
const { clock, createServer, holdLongTimers, idle, item, refusal, track, until } = require("./scripted-hub.js");

const add = card => ({ optimisticQueries: { Find: (cards, { text }) => card.startsWith(text) ? [...cards, card] : cards } });

/** Returns a connected page. Its `find` watches a query, and collects the results and the codes of the errors. */
async function begin(context, hello) {
  const server = createServer(context);
  Object.assign(server.hello, hello);
  const board = ClusterActors.roomsOf(server.connection).get("board", "a");
  function find(text, name = "Find") {
    const [results, errors] = [[], []];
    const stop = board.query(name, { text }).watch(result => void results.push(result), { onError: error => errors.push(error.code) });
    context.after(stop);
    return { results, errors, stop };
  }
  async function found(text, name) {
    const watch = find(text, name);
    const stream = await server.accept();
    stream.send(item(0, []));
    return { ...watch, stream };
  }
  await server.connection.start();
  await idle();
  return { server, board, find, found };
}

test("Equal inputs give one query and one stream, whatever the order of their members", async context => {
  const { server, board } = await begin(context);
  const input = { text: "a", range: { to: 2, from: 1 }, tags: ["y", "x"], owner: undefined, since: new Date(0) };
  const sent = { range: { from: 1, to: 2 }, since: "1970-01-01T00:00:00.000Z", tags: ["y", "x"], text: "a" };
  const query = board.query("Find", input);
  input.range.to = 3;

  assert.equal(board.query("Find", sent), query);
  assert.equal(board.query("All"), board.query("All", {}));
  for (const other of [board.query("Find", input), board.query("Find", { ...sent, tags: ["x", "y"] }), board.query("Count", sent)])
    assert.notEqual(other, query);
  assert.deepEqual([query.input, Object.isFrozen(query.input.tags), server.streams()], [sent, true, []]);

  context.after(query.watch(() => {}));
  context.after(query.view.subscribe(() => {}));
  const { target, args } = await server.accept();
  assert.deepEqual([target, args, server.streams().length], ["ClusterActors.Query", ["board", "a", "Find", sent], 1]);
});

test("An input that JSON cannot hold and a wrong option are refused, and an input that is too large is not sent", async context => {
  const { server, board, find } = await begin(context, { maxCallBytes: 100 });
  assert.throws(() => board.query("Find", { limit: NaN }), { code: "invalid-argument", message: /^board\.Find: .*\$\.limit is NaN/ });
  assert.throws(() => board.query({ text: "a" }), { code: "invalid-argument" });
  for (const optimisticQueries of [() => [], { Find: [] }]) await assert.rejects(board.call("Add", {}, { optimisticQueries }), { code: "invalid-argument" });

  const { errors } = find("a".repeat(100));

  await until(() => errors.length > 0);
  assert.deepEqual([errors, server.streams(), server.calls()], [["too-large"], [], []]);
});

test("A query that nothing uses is collected, and a watched one is not", async context => {
  setFlagsFromString("--expose-gc");
  const { server, board } = await begin(context);
  board.query("Find", { text: "kept" }).watch(() => {});
  const kept = new WeakRef(board.query("Find", { text: "kept" }));
  await server.accept();
  const typed = ["a", "ab"].map(text => {
    board.query("Find", { text }).watch(() => {})();
    return new WeakRef(board.query("Find", { text }));
  });
  await until(() => server.streams().length === 3);

  await idle();
  runInNewContext("gc")();

  assert.deepEqual([...typed, kept].map(query => query.deref()?.input.text), [undefined, undefined, "kept"]);
});

test("A call waits for the view and for each query, but not for one that stops", async context => {
  const { server, board, found } = await begin(context);
  context.after(board.watch(() => {}));
  const view = await server.accept();
  const [changed, unchanged, stopped] = [await found("a"), await found("b"), await found("c")];
  const call = track(board.call("Add"));
  (await server.call(0)).reply({ epoch: 1, version: 1, value: 7 });

  for (const step of [() => changed.stream.send(item(1, ["a"])), stopped.stop, () => view.send(item(1, 1)), () => unchanged.stream.send(item(1))]) {
    await idle();
    assert.equal(call.outcome, undefined);
    step();
  }

  await idle();
  assert.deepEqual([call.outcome, changed.results, unchanged.results], [{ value: 7 }, [[], ["a"]], [[]]]);
});

test("A call waits for a query that starts before its reply, and for one that replaces it afterwards", async context => {
  const { server, board, find, found } = await begin(context);
  const call = track(board.call("Add"));
  const attempt = await server.call(0);
  const first = await found("a");
  attempt.reply({ epoch: 1, version: 1 });
  await idle();
  first.stop();
  const second = find("ab");
  const stream = await server.accept();
  await idle();
  assert.equal(call.outcome, undefined);

  stream.send(item(1, ["ab"]));

  await idle();
  assert.deepEqual([call.outcome, second.results], [{ value: undefined }, [["ab"]]]);
});

test("A query that starts after the reply does not extend the time that a call waits", async context => {
  const elapse = holdLongTimers(context);
  const { server, board, find, found } = await begin(context);
  const first = await found("a");
  const call = track(board.call("Add"));
  (await server.call(0)).reply({ epoch: 1, version: 1 });
  await idle();
  clock.now += 4000;
  find("ab");
  first.stop();
  await idle();

  elapse(6000);

  await idle();
  assert.deepEqual(call.outcome, { value: undefined });
});

test("An optimistic change reaches each query of its name once, and goes with a refusal", async context => {
  const { server, board, found } = await begin(context);
  const [matching, other, otherName] = [await found("a"), await found("b"), await found("a", "Count")];
  const [kept, refused] = [board.call("Add", {}, add("a1")), board.call("Add", {}, add("a2"))];
  assert.deepEqual(matching.results.at(-1), ["a1", "a2"]);

  matching.stream.send(item(1, ["a1"]));
  for (const { stream } of [other, otherName]) stream.send(item(1));
  (await server.call(0)).reply({ epoch: 1, version: 1 });
  await kept;
  (await server.call(1)).reply(refusal("No."));

  await assert.rejects(refused, { code: "refused" });
  assert.deepEqual([matching.results, other.results, otherName.results], [[[], ["a1"], ["a1", "a2"], ["a1", "a2"], ["a1"]], [[]], [[]]]);
});

test("A query that is first watched during an optimistic call never lacks the change, and never has it twice", async context => {
  const { server, board, find } = await begin(context);
  const call = board.call("Add", {}, add("ab"));
  const attempt = await server.call(0);
  const [early, late] = [find("a"), find("ab")];
  const streams = [await server.accept(), await server.accept()];
  streams[0].send(item(0, []));
  streams[1].send(item(1, ["ab"]));
  attempt.reply({ epoch: 1, version: 1 });
  await idle();
  assert.deepEqual([early.results, late.results], [[["ab"]], [["ab"]]]);

  streams[0].send(item(1, ["ab"]));

  await call;
  assert.deepEqual(early.results, [["ab"], ["ab"]]);
});

test("Queries beyond the limit fail in the page, delay no call, and begin when others end", async context => {
  const { server, board, find, found } = await begin(context, { maxQueries: 2 });
  const [first, second] = [await found("a"), await found("b")];
  const further = Array.from({ length: 1000 }, (_, index) => find(`c${index}`));
  await until(() => further.at(-1).errors.length > 0);
  const call = board.call("Add");
  (await server.call(0)).reply({ epoch: 1, version: 1 });
  for (const { stream } of [first, second]) stream.send(item(1));
  const ended = track(call);
  await idle();
  assert.deepEqual([ended.outcome, server.streams().length], [{ value: undefined }, 2]);

  first.stop();
  (await server.accept()).send(item(1, ["c0"]));

  await idle();
  assert.deepEqual([further[0].results, server.streams().length], [[["c0"]], 3]);
  assert.deepEqual(further.flatMap(watch => watch.errors), Array(1000).fill("overloaded"));
});

test("The work for refused queries grows with their number, and not with its square", async context => {
  const { server, find, found } = await begin(context, { maxQueries: 1 });
  await found("a");
  const looks = context.mock.getter(server.connection, "state");

  const further = Array.from({ length: 200 }, (_, index) => find(`c${index}`));
  await until(() => further.at(-1).errors.length > 0);

  assert.ok(looks.mock.callCount() < 20 * further.length, `The streams have looked at the connection ${looks.mock.callCount()} times.`);
});

test("A page at the limit replaces a query without an error, and the server gets the end of the old one first", async context => {
  const { server, find, found } = await begin(context, { maxQueries: 1 });
  const first = await found("a");
  await idle();

  first.stop();
  const second = find("ab");
  (await server.accept()).send(item(0, []));

  await new Promise(resolve => setTimeout(resolve));
  assert.deepEqual([second.errors, second.results, server.sent.map(message => message.type)], [[], [[]], [4, 5, 4]]);
});

test("A refusal and another user take a result away, and a failure does not", async context => {
  const { server, board, found } = await begin(context);
  const { stream } = await found("a");
  const { get } = board.query("Find", { text: "a" }).view;
  stream.send({ error: { ...refusal("Busy.", "unavailable"), kind: "unavailable" } });
  const second = await server.accept();
  assert.deepEqual([get().view, get().error.code], [[], "unavailable"]);
  second.send({ error: refusal("No.", "banned") });
  const third = await server.accept();
  assert.deepEqual([get().view, get().error.code], [undefined, "banned"]);
  third.send(item(0, ["mine"]));
  assert.deepEqual([get().view, get().error], [["mine"], undefined]);

  server.lose();

  await server.accept();
  assert.equal(get().view, undefined);
});
