// The pure state of live.js against a model of a room, its instances and the network. LiveScriptSpecs runs this file.
// usage: node room-state.specs.js SIGNALR_JS LIVE_JS [SEEDS]
const assert = require("node:assert/strict");
const { readFileSync } = require("node:fs");
const { test } = require("node:test");
const { runInNewContext } = require("node:vm");

// The context has no timers and nothing else of live.js, in which a comment names the source of each module.
const modules = readFileSync(process.argv[3], "utf8").split("// src/").filter(text => /^(call-order|view-state)\.ts/.test(text));
const { CallOrder, ViewState } = runInNewContext(`${modules.map(text => `// ${text}`).join("")}({ CallOrder, ViewState })`);

const seeds = Number(process.argv[4] ?? 500);

/** A view is the list of the saves that it has. The page's calls are numbers, and the saves of other users are texts. */
class World {
  // Each durable view of the room, with its version, and the outcome that it has stored for each key.
  history = [{ epoch: 1, count: 0, view: [] }];
  outcomes = new Map();

  // An instance goes on with the calls of a connection that the page has lost.
  connections = [];

  order = new CallOrder();
  state = new ViewState((change, view) => change(view));
  calls = [];
  shown = [];

  constructor(seed) {
    this.random = () => (seed = (Math.imul(seed, 1103515245) + 12345) >>> 0) / 2 ** 32;
    this.connect();
  }

  get room() {
    return this.history.at(-1);
  }

  pick(items) {
    return items[Math.floor(this.random() * items.length)];
  }

  // The page, as live.js drives its state

  connect() {
    this.connections.push(this.connection = { received: [], toPage: [], lastHadOutcome: false });
    this.open();
  }

  open() {
    this.state.opened();
    this.stream = { number: this.state.stream, from: this.history.length - 1 };
  }

  make() {
    const id = this.calls.length + 1;
    const kind = this.pick(["optimistic", "optimistic", "optimistic", "plain", "invisible"]);
    const call = { id, kind, phase: "waiting", isRefused: this.random() < 0.15 };
    call.state = this.state.made(kind === "optimistic" ? view => [...view, id] : undefined, this.lastReply);
    this.calls.push(call);
    this.order.calls.add(call);
  }

  send() {
    for (let next; (next = this.order.next());) {
      const { call, previous } = next;
      this.order.sent(call);
      this.state.sent(call.state);
      Object.assign(call, { phase: "sent", follows: previous !== undefined });
      this.connection.received.push({ call, follows: call.follows });
    }
  }

  deliver() {
    const { call, version, view, stream, isRefusal } = this.connection.toPage.shift();
    if (!call) {
      if (stream === this.state.stream) this.state.received(view, version);
      return "view";
    }
    if (!version && !isRefusal) {
      call.phase = call.follows ? "waiting" : "delaying";
      return "failure";
    }
    this.order.calls.delete(call);
    call.phase = isRefusal ? "refused" : "answered";
    if (isRefusal) this.state.remove(call.state);
    else this.state.answered(call.state, this.lastReply = version);
    return isRefusal ? "failure" : "reply";
  }

  reconnect() {
    for (const call of this.order.calls) call.phase = call.phase === "sent" && !call.follows ? "delaying" : "waiting";
    this.connect();
    return "reconnect";
  }

  endPauses() {
    for (const call of this.order.calls) call.phase = call.phase === "delaying" ? "waiting" : call.phase;
  }

  // The server

  run(connection, fault) {
    const { call, follows } = connection.received.shift();
    const mayRun = (!follows || connection.lastHadOutcome) && fault !== "before";
    const isStored = this.outcomes.has(call.id);
    if (mayRun && !isStored) {
      const { epoch, count, view } = this.room;
      this.outcomes.set(call.id, !call.isRefused);
      if (!call.isRefused) this.history.push({ epoch, count: count + 1, view: call.kind === "invisible" ? view : [...view, call.id] });
    }
    connection.lastHadOutcome = mayRun && fault !== "after";
    const version = { epoch: this.room.epoch, count: this.room.count, isExact: !isStored };
    connection.toPage.push(!connection.lastHadOutcome ? { call } : call.isRefused ? { call, isRefusal: true } : { call, version });
  }

  saveForOtherUser() {
    const { epoch, count, view } = this.room;
    this.history.push({ epoch, count: count + this.pick([0, 1]), view: [...view, `other ${this.history.length}`] });
  }

  move() {
    this.history.push({ epoch: this.room.epoch + 1, count: 0, view: this.room.view });
  }

  // A stream begins with a view that is no older than itself. It can be behind the room, and can skip views.
  push(index) {
    const { epoch, count, view } = this.history[index];
    this.stream.from = index + 1;
    this.connection.toPage.push({ stream: this.stream.number, version: { epoch, count }, view });
  }

  // Takes one random step, and returns its name if the page has seen it.
  step(hasFaults) {
    const busy = this.connections.filter(each => each.received.length > 0);
    const unsent = this.history.length - this.stream.from;
    const steps = [
      [hasFaults && 3, () => this.make()],
      [hasFaults && 1, () => this.saveForOtherUser()],
      [hasFaults && 0.5, () => this.move()],
      [hasFaults && 0.7, () => this.reconnect()],
      [1, () => this.endPauses()],
      [busy.length > 0 && 5, () => this.run(this.pick(busy), hasFaults && this.random() < 0.2 ? this.pick(["before", "after"]) : undefined)],
      [unsent > 0 && 3, () => this.push(this.stream.from + Math.floor(this.random() * unsent))],
      [this.connection.toPage.length > 0 && 7, () => this.deliver()],
    ];
    let rest = this.random() * steps.reduce((sum, [weight]) => sum + weight, 0);
    const event = steps.find(([weight]) => weight && (rest -= weight) <= 0)[1]();
    if (this.state.needsNewStream) this.open();
    this.send();
    this.check();
    return event;
  }

  get isQuiet() {
    return this.order.calls.size + this.connection.toPage.length === 0 && this.stream.from === this.history.length;
  }

  check() {
    const [before, now] = [this.shown, this.state.shown];
    if (!now) return assert.equal(before.length, 0, "The view has gone.");
    const shown = new Set(now);
    assert.equal(shown.size, now.length, "A change is shown twice.");
    assert.ok(before.every(save => shown.has(save) || this.calls[save - 1]?.phase === "refused"), "The view has gone back.");
    for (const { id, kind, phase, state } of this.calls) {
      if (phase === "refused") assert.ok(!shown.has(id), "A refused change is shown.");
      else if (kind === "optimistic") assert.ok(shown.has(id), "An optimistic change is missing.");
      else if (kind === "plain" && state.isShown) assert.ok(shown.has(id), "A call resolves before its view.");
    }
    this.shown = now;
  }
}

test("In each order of reply, view, failure and reconnect, a call is shown once and the view never goes back", () => {
  const orders = new Set();
  for (let seed = 1; seed <= seeds; seed++) {
    const [world, events] = [new World(seed), []];
    try {
      for (let steps = 0; steps < 80 || !world.isQuiet; steps++) {
        assert.ok(steps < 5000, "The page does not come to rest.");
        const event = world.step(steps < 80);
        if (event && events.push(event) >= 4 && new Set(events.slice(-4)).size === 4) orders.add(events.slice(-4).join());
      }
      const ran = [...world.outcomes.keys()];
      assert.deepEqual(ran, world.calls.map(call => call.id), "The calls have run in another order.");
      assert.deepEqual(world.state.shown, world.room.view);
      assert.ok(world.calls.every(call => call.phase === "refused" || call.state.isShown), "A call still waits for its view.");
    } catch (error) {
      throw new Error(`Seed ${seed}: ${error.message}`, { cause: error });
    }
  }
  assert.equal(orders.size, 24);
});

test("Views go on while a page always has an optimistic call without a reply", () => {
  const state = new ViewState((change, view) => change(view));
  const send = (id, after) => {
    const call = state.made(view => [...view, id], after);
    state.sent(call);
    return call;
  };
  state.opened();
  state.received([], { epoch: 1, count: 0 });
  const [first, second] = [send(1), send(2)];

  state.received([1, "other"], { epoch: 1, count: 2 });
  state.answered(first, { epoch: 1, count: 1, isExact: true });
  send(3, first.reply.version);
  state.received([1, "other", 2, 3], { epoch: 1, count: 4 });
  assert.deepEqual(state.shown, [1, 2, 3]);
  state.answered(second, { epoch: 1, count: 3, isExact: true });

  assert.deepEqual(state.shown, [1, "other", 2, 3]);
  assert.deepEqual([first.isShown, second.isShown], [true, false]);
});
