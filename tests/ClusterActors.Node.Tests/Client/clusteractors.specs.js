// What clusteractors.js does, in a world of its own: its clock, its WebSockets and its chance are the specs'. Run by JavaScriptClientSpecs, or by hand:
//   node clusteractors.specs.js path/to/clusteractors.js
"use strict";
const assert = require("node:assert");
const source = require("node:fs").readFileSync(process.argv[2], "utf8");

// Lets everything happen that needs no time.
const drain = async () => { for (let i = 0; i < 10; i++) await new Promise(done => setImmediate(done)); };

class World {
  now = 0; timers = []; sockets = []; chance = 0.5; states = []; messages = []; answersPages = false; page = {};

  client(options) {
    const world = this;
    class FakeSocket {
      static OPEN = 1;
      readyState = 0; sent = [];
      constructor(url) { this.url = new URL(url); world.sockets.push(this); world.onsocket?.(this); }
      send(data) { this.sent.push(data); this.onsent?.(data); }
      close() { this.readyState = 3; }
      open() { this.readyState = 1; this.onopen?.(); }
      say(data) { this.onmessage?.({ data }); }
      drop(reason = "", code) { this.readyState = 3; this.onclose?.({ reason, code }); }
      fail(error) { assert.ok(this.onerror, "the package ws would end the process"); this.readyState = 3; this.onerror({ error }); }
    }
    const at = (work, after, every) => world.timers.push({ work, when: world.now + after, every }) && world.timers.at(-1);
    const end = timer => { world.timers = world.timers.filter(other => other !== timer); };
    const FleetClient = new Function("globalThis", "WebSocket", "setTimeout", "setInterval", "clearTimeout", "clearInterval", "Date", "Math", "fetch", `${source}; return FleetClient;`)(
      Object.assign(this.page, { WebSocket: FakeSocket }), FakeSocket, (work, after = 0) => at(work, after), (work, every) => at(work, every, every), end, end,
      { now: () => world.now }, Object.assign(Object.create(Math), { random: () => world.chance, min: Math.min, max: Math.max }),
      async url => { assert.equal(url, "http://w:1/"); if (!this.answersPages) throw new TypeError("Failed to fetch"); });
    const client = new FleetClient(options);
    client.onstate = state => world.states.push({ ...state, at: world.now });
    client.onmessage = data => world.messages.push(data);
    return client;
  }

  // Goes on for so many seconds, timer by timer.
  async pass(seconds) {
    const until = this.now + seconds * 1000;
    for (await drain(); ; await drain()) {
      const next = this.timers.filter(timer => timer.when <= until).sort((one, other) => one.when - other.when)[0];
      if (!next) break;
      this.now = Math.max(this.now, next.when);
      if (next.every) next.when = this.now + next.every;  // what was missed is not made up for
      else this.timers.splice(this.timers.indexOf(next), 1);
      next.work();
    }
    this.now = until;
  }

  // A client that is connected to the one worker that it was told.
  async connected() {
    const client = this.client({ worker: "w:1" });
    await this.pass(0);
    this.sockets[0].open();
    await this.pass(0);
    assert.equal(this.states.at(-1).name, "connected");
    return client;
  }
}

const specs = {
  async "A store repeats reads and watches after a reconnect, and reports that a write may have happened"() {
    const world = new World(), changes = [];
    world.client({ worker: "w:1" }).close();
    const store = new world.page.FleetStore({ worker: "w:1" });
    const sent = () => world.sockets.at(-1).sent.map(bytes => new TextDecoder().decode(bytes));
    const say = text => world.sockets.at(-1).say(new TextEncoder().encode(text).buffer);
    world.onsocket = socket => setImmediate(() => socket.open());
    store.watch({ prefix: "a" }, change => changes.push(`${change.event} ${change.key} ${change.text ?? ""}`));
    const write = store.put("a&b", "v", { ifVersion: null }).catch(error => error), read = store.get("k");
    await world.pass(0);
    assert.deepEqual(sent(), ["op=watch&prefix=a&store=fleet&seq=1", "op=put&key=a%26b&if=none&store=fleet&seq=2\nv", "op=get&key=k&store=fleet&seq=3"]);
    say("ok=1&seq=1");
    say("event=put&key=ab&version=1.1.1\nx");
    world.sockets.at(-1).drop();
    await world.pass(5);
    assert.equal((await write).mayHaveHappened, true);
    assert.deepEqual(sent(), ["op=get&key=k&store=fleet&seq=3", "op=watch&prefix=a&store=fleet&seq=4"]);
    say("ok=1&seq=3&version=1.1.2\nline\nline");
    say("ok=1&seq=4");
    say("event=reset&prefix=a");
    assert.equal((await read).text, "line\nline");
    assert.deepEqual(changes, ["reset a ", "put ab x", "reset a ", "reset a "]);
  },

  async "A frozen worker is left within a minute, though nothing was sent to it"() {
    const world = new World();
    await world.connected();
    world.sockets[0].say("clusteractors:heartbeat=0");
    await world.pass(60);
    const waiting = world.states.find(state => state.name === "waiting");
    assert.equal(waiting?.why, "w:1 has stopped responding");
    assert.ok(waiting.at >= 30000 && waiting.at <= 40000, `${waiting.at}`);
  },

  async "Heartbeats keep a client that only listens, cost no other connection, and are not shown"() {
    const world = new World();
    await world.connected();
    for (let i = 0; i < 100; i++, await world.pass(15)) world.sockets[0].say("clusteractors:heartbeat=0");
    world.sockets[0].say("clusteractors:heartbeat=soon");
    assert.equal(world.sockets.length, 1);
    assert.deepEqual(world.messages, ["clusteractors:heartbeat=soon"]);
    assert.equal(world.sockets[0].url.searchParams.get("heartbeat"), "15");
  },

  async "A worker that knows no heartbeats is kept as long as it answers other connections, or refuses them"() {
    const world = new World();
    await world.connected();
    world.answersPages = true;
    world.onsocket = socket => setImmediate(() => world.sockets.length % 2 ? socket.open() : socket.drop());
    await world.pass(600);
    assert.equal(world.states.at(-1).name, "connected");
    assert.equal(world.sockets.length, 1 + 24);
  },

  async "A large message may take minutes on a connection with heartbeats"() {
    const world = new World();
    await world.connected();
    world.onsocket = socket => setImmediate(() => socket.open());
    world.sockets[0].say("clusteractors:heartbeat=0");

    await world.pass(600);
    world.sockets[0].say("large");

    assert.deepEqual(world.messages, ["large"]);
    assert.equal(world.states.find(state => state.name === "waiting"), undefined);
  },

  async "One that can be reached in no way is left within a minute, and not at the first failure"() {
    const world = new World();
    await world.connected();
    world.sockets[0].say("clusteractors:heartbeat=0");
    world.onsocket = socket => setImmediate(() => socket.drop());
    await world.pass(60);
    const waiting = world.states.find(state => state.name === "waiting");
    assert.equal(waiting?.why, "w:1 has stopped responding");
    assert.ok(waiting.at >= 40000 && waiting.at <= 45000, `${waiting.at}`);
  },

  async "A client that is moved comes back when the close frame says, and only after code 1001"() {
    for (const [code, pause] of [[1001, 50], [1000, 15000]]) {
      const world = new World();
      world.client({ managers: ["m:1"], worker: "w:1" });
      await world.pass(0);
      world.sockets[0].open();
      await world.pass(0);
      world.sockets[0].say("clusteractors:heartbeat=30000");
      world.sockets[0].drop("this server is moving its clients; reconnect-within=100", code);
      await world.pass(16);
      assert.equal(world.states.find(state => state.name === "asking").at, pause);
    }
  },

  async "A laptop that slept for an hour does not take its worker for dead"() {
    const world = new World();
    await world.connected();
    await world.pass(14);
    world.now += 3600000;
    await world.pass(0);
    assert.equal(world.states.at(-1).name, "connected");
    assert.equal(world.sockets.length, 1);
  },

  async "Clients come back over 2 s, or over as long as the lost worker wanted"() {
    for (const [beat, chance, from, to] of [[null, 0.99, 1900, 2000], [null, 0, 0, 0], ["clusteractors:heartbeat=25000", 0.5, 12500, 12500], ["clusteractors:heartbeat=999999999", 1, 60000, 60000]]) {
      const world = new World();
      await world.connected();
      await world.pass(6);
      if (beat) world.sockets[0].say(beat);
      world.chance = chance;
      world.sockets[0].drop("the server stops");
      await world.pass(0);
      assert.equal(world.states.find(state => state.name === "waiting").why, "w:1 closed: the server stops");
      const lost = world.now;
      await world.pass(61);
      const back = world.states.find(state => state.name === "asking" && state.at >= lost).at - lost;
      assert.ok(back >= from && back <= to, `${beat} ${chance}: ${back}`);
    }
  },

  async "Pauses grow with the failures"() {
    const world = new World();
    world.chance = 1;
    world.onsocket = socket => setImmediate(() => socket.drop());
    world.client({ worker: "w:1" });
    await world.pass(60);
    const asked = world.states.filter(state => state.name === "asking").map(state => state.at);
    assert.deepEqual(asked.slice(0, 4), [4000, 12000, 22000, 32000]);
  },

  async "A worker that takes no connection is named to the manager, until it has taken one"() {
    const world = new World();
    const asked = [];
    world.onsocket = socket => setImmediate(() => {
      if (socket.url.host !== "m:1") return socket.url.port === "3" ? socket.open() : socket.drop();
      socket.onsent = question => {
        asked.push(question);
        setImmediate(() => socket.say(`action=1000&ip=10.0.0.${asked.length}&port=${asked.length}&node=a,${asked.length}&lease=t`));
      };
      socket.open();
    });
    world.client({ managers: ["m:1"], key: "k&" });
    await world.pass(60);
    assert.deepEqual(asked, ["action=0&key=k%26", "action=0&key=k%26&avoid=a%252C1", "action=0&key=k%26&avoid=a%252C1%2Ca%252C2"]);
    assert.deepEqual(world.states.at(-1), { name: "connected", node: "a,3", address: "10.0.0.3:3", why: undefined, at: world.states.at(-1).at });
  },

  async "A page that came by https asks for TLS, goes where it is told, and dials nothing else"() {
    for (const [reply, address] of [["action=1000&ip=10.0.0.1&port=1&url=wss%3A%2F%2Fchat.example.com%2F1%3Fa%3Db&lease=t", "wss://chat.example.com/1?a=b"], ["action=1000&ip=10.0.0.1&port=1&lease=t", "wss://10.0.0.1:1/"]]) {
      const world = new World();
      world.page = { location: { protocol: "https:" } };
      world.onsocket = socket => setImmediate(() => {
        socket.onsent = question => { assert.equal(question, "action=0&secure=1"); setImmediate(() => socket.say(reply)); };
        socket.open();
      });
      world.client({ managers: ["m:1"] });
      await world.pass(1);
      assert.equal(world.states.at(-1).name, "connected");
      assert.deepEqual(world.sockets.map(socket => socket.url.protocol), ["wss:", "wss:"]);
      const url = world.sockets[1].url;
      assert.equal(url.searchParams.get("lease"), "t");
      url.searchParams.delete("lease"); url.searchParams.delete("heartbeat");
      assert.equal(url.href, address);
    }
  },

  async "A network error is a reason to wait, also without a close event"() {
    const world = new World();
    world.onsocket = socket => setImmediate(() => socket.fail({ code: "ECONNREFUSED" }));
    world.client({ worker: "w:1" });
    await world.pass(0);
    assert.deepEqual(world.states, [{ name: "waiting", why: "w:1 is unreachable (ECONNREFUSED)", at: 0 }]);
    assert.equal(world.sockets.length, 1);
  },

  async "A rejected token is reported with its status, and the worker is not avoided"() {
    const world = new World();
    const asked = [];
    let token = "expired";
    world.onsocket = socket => setImmediate(() => {
      const query = socket.url.searchParams;
      if (socket.url.host === "m:1") {
        socket.onsent = question => { asked.push(question); setImmediate(() => socket.say("action=1000&ip=w&port=1&node=a&lease=t")); };
        return socket.open();
      }
      if (query.get("access_token") === "expired" && query.get("clusteractors") !== "explain") return socket.drop();
      socket.open();
      setImmediate(() => query.get("access_token") === "expired" ? socket.drop("the token has expired", 4401) : socket.say("clusteractors:heartbeat=0"));
    });
    world.client({ managers: ["m:1"], token: () => token });
    await world.pass(7);
    token = "fresh";
    await world.pass(5);
    assert.deepEqual(world.states[1], { name: "waiting", why: "w:1 refused the connection (401): the token has expired", status: 401, at: 0 });
    assert.deepEqual(world.states.map(state => state.name).filter(name => name !== "asking"), ["waiting", "waiting", "waiting", "connected"]);
    assert.deepEqual(new Set(asked), new Set(["action=0"]));
    assert.equal(world.sockets.filter(socket => socket.url.host === "w:1").length, 5, "only the first failure costs a second attempt");
  },

  async "The package ws reveals the status of an older worker"() {
    const world = new World();
    world.onsocket = socket => setImmediate(() => socket.fail({ message: "Unexpected server response: 401" }));
    world.client({ worker: "w:1" });
    await world.pass(0);
    assert.equal(world.states[0].status, 401);
  },

  async "A failing token function is named as the reason"() {
    const world = new World();
    world.client({ worker: "w:1", token: () => Promise.reject("offline") });
    await world.pass(0);
    assert.equal(world.states[0].why, "the token function failed: offline");
  },

  async "A node that is manager and worker is recognized, whatever its handler replies"() {
    const current = socket => socket.drop("this port serves clients", 4421);
    const older = socket => { socket.say("clusteractors:heartbeat=0"); socket.say("Hello action=0"); };
    for (const reply of [current, older]) {
      const world = new World();
      world.onsocket = socket => setImmediate(() => {
        socket.open();
        if (socket.url.searchParams.get("clusteractors") === "ask") setImmediate(() => reply(socket));
      });
      world.client({ managers: ["m:1"] });
      await world.pass(0);
      assert.deepEqual([world.states.at(-1).name, world.states.at(-1).address, world.messages], ["connected", "m:1", []]);
    }
  },

  async "When such a node is full, the next manager is asked"() {
    const world = new World();
    world.onsocket = socket => setImmediate(() => {
      const isAsked = socket.url.searchParams.get("clusteractors") === "ask";
      if (!isAsked && socket.url.host === "m:1") return socket.drop();
      socket.open();
      if (isAsked) socket.drop("this port serves clients", 4421);
    });
    world.client({ managers: ["m:1", "m:2"] });
    await world.pass(10);
    assert.deepEqual([world.states.at(-1).name, world.states.at(-1).address], ["connected", "m:2"]);
  },

  async "Frames that arrive together with the handshake are not lost"() {
    const world = new World();
    world.onsocket = socket => setImmediate(() => { socket.open(); socket.say("welcome"); socket.drop("bye", 1008); });
    world.client({ worker: "w:1" });
    await world.pass(0);
    assert.deepEqual(world.messages, ["welcome"]);
    assert.deepEqual(world.states.at(-1), { name: "waiting", why: "w:1 closed: bye", code: 1008, at: 0 });
  },

  async "An exception in a callback is reported and does not stop the client"() {
    const world = new World();
    const client = await world.connected();
    client.onstate = state => { if (state.name === "waiting") throw new Error("from the application"); };
    world.sockets[0].drop();
    await assert.rejects(world.pass(0), /from the application/);
    await world.pass(4);
    assert.equal(world.sockets.length, 2);
  },

  async "close leaves no timer and no socket while the client dials or waits"() {
    for (const isRefused of [false, true]) {
      const world = new World();
      if (isRefused) world.onsocket = socket => setImmediate(() => socket.drop());
      const client = world.client({ managers: ["m:1", "m:2"] });
      await world.pass(0);
      client.close();
      await world.pass(0);
      assert.equal(world.states.at(-1).name, "closed");
      assert.deepEqual([world.timers, world.sockets.filter(socket => socket.readyState !== 3)], [[], []]);
    }
  },

  async "close ends at once, whatever the worker does"() {
    const world = new World();
    const client = await world.connected();
    client.close();
    await world.pass(0);
    assert.equal(world.states.at(-1).name, "closed");
    assert.equal(world.sockets[0].readyState, 3);
    assert.equal(client.send("x"), false);
    assert.equal(world.timers.length, 0);
  },
};

(async () => {
  for (const [name, spec] of Object.entries(specs)) {
    console.log(`running: ${name}`);
    try {
      await spec();
      console.log(`good: ${name}`);
    } catch (failure) {
      console.log(`BAD: ${name}: ${failure.stack}`);
      process.exitCode = 1;
    }
  }
})();
