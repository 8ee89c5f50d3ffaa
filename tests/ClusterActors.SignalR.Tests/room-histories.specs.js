// Takes the page's room object through room-histories.json. RoomHistorySpecs does the same with the .NET client's. LiveScriptSpecs runs this file.
// usage: node room-histories.specs.js SIGNALR_JS LIVE_JS
const assert = require("node:assert/strict");
const { test } = require("node:test");
const { createServer, until } = require("./scripted-hub.js");

const idle = () => new Promise(resolve => setTimeout(resolve, 5));

/** Returns a function for each kind of step, which is the name of a step's first member. */
function createPlayer(context, server) {
  const rooms = ClusterActors.roomsOf(server.connection);
  const board = rooms.get("board", "a");
  const [calls, attempts, lanes] = [{}, {}, {}];
  const seen = { views: [], entries: [], errors: [] };
  let stream, sentCount = 0;

  const expectSeen = kind => async step => {
    await until(() => seen[kind].length >= step[kind].length);
    assert.deepEqual(seen[kind], step[kind]);
  };

  /** Lets the client handle what the server has sent, and checks that it has sent no call which the history lacks. */
  async function expectSilence() {
    await idle();
    assert.equal(server.calls().length, sentCount);
  }

  return {
    expectSilence,
    call({ call: name, room = "a", input, timeout }) {
      const call = calls[name] = { controller: new AbortController() };
      context.after(() => call.controller.abort());
      rooms.get("board", room).call(name, input, { timeout, signal: call.controller.signal }).then(
        value => { call.outcome = { value, view: seen.views.at(-1) }; },
        ({ code, mayHaveHappened, message }) => { call.outcome = { ...typeof code === "string" && { code }, mayHaveHappened, says: message }; });
    },
    cancel: step => calls[step.cancel].controller.abort(),
    read(step) {
      const options = { onError: error => seen.errors.push(error.code), onTrimmed: first => seen.entries.push(`trimmed to ${first}`) };
      const [source, method] = step.read === "query" ? [board.query("Find", { text: "a" }), "watch"] : [board, step.read];
      context.after(source[method](value => void seen[method === "watch" ? "views" : "entries"].push(value), options));
    },
    async sent(step) {
      const { target, args: [, id, name, , key] } = attempts[step.sent] = await server.call(sentCount++);
      assert.deepEqual([target, name], ["ClusterActors.Call", step.sent]);
      assert.match(key, new RegExp(`^command\\([0-9a-f]{32}-user-tag1,${step.key}\\)$`));

      // Each room has a lane of its own.
      const [lane] = key.split("-");
      lanes[id] ??= lane;
      assert.deepEqual(Object.keys(lanes).filter(each => lanes[each] === lane), [id]);
    },
    reply: step => step.error ? attempts[step.reply].fail(step.error) : attempts[step.reply].reply(step.with),
    async opened(step) {
      stream = await server.accept();
      const further = step.opened === "Query" ? ["Find", { text: "a" }] : "after" in step ? [step.after] : [];
      assert.deepEqual([stream.target, ...stream.args], [`ClusterActors.${step.opened}`, "board", "a", ...further]);
    },
    item: step => stream.send(step.item),
    complete: () => stream.end(),
    lose: () => server.lose(),
    async waits(step) {
      await expectSilence();
      assert.equal(calls[step.waits].outcome, undefined);
    },
    async ends({ ends: name, outcome: { view, says = "", ...expected } }) {
      await until(() => calls[name].outcome);
      const { view: shown, says: message = "", ...actual } = calls[name].outcome;
      assert.deepEqual([actual, view && shown], [expected, view]);
      assert.ok(message.includes(says), message);
    },
    views: expectSeen("views"),
    entries: expectSeen("entries"),
    errors: expectSeen("errors"),
  };
}

// What holds for the view holds for a query.
const histories = require("./room-histories.json").flatMap(history => {
  const text = JSON.stringify(history);
  const ofQuery = text.replaceAll('"read":"watch"', '"read":"query"').replaceAll('"opened":"Watch"', '"opened":"Query"');
  return ofQuery === text ? [history] : [history, { ...JSON.parse(ofQuery), name: `${history.name}, for a query` }];
});

// A call that waits in vain for its view ends after 10 seconds.
for (const { name, hello, steps } of histories) {
  test(name, { timeout: 9000 }, async context => {
    const server = createServer(context);
    Object.assign(server.hello, hello);
    const player = createPlayer(context, server);
    await server.connection.start();

    for (const step of steps) await player[Object.keys(step)[0]](step);

    await player.expectSilence();
  });
}
