// What the page makes of a view, run by PageSpecs with the module of the page beside this file.
import assert from "node:assert/strict";
import { test } from "node:test";
import { bytes, duration, Level, otherDashboards, rates, sentence, servers, spareVoters, totals, troubles, versions } from "./fleet.js";

const worker = (node, more = {}) => ({ node, state: "up", role: 1, lastReport: 300, clientCount: 10, maxClientCount: 100, cpuUsage: 20, ...more });
const fleet = (nodes, more = {}) => ({ manager: "m", authority: "m", epoch: 1, nodes, voters: [{ address: "127.0.0.1:1", node: "m", role: 2, linked: true }], ...more });
const judge = (view, known) => troubles(view, servers(view, known));
const worst = (view, known) => {
  const [first] = judge(view, known);
  return [first.level, sentence(first)];
};

test("a fleet that is well has nothing to say", () => assert.deepEqual(judge(fleet([worker("a"), worker("b")])), []));

test("the worst comes first, and what concerns everybody before a single server", () => {
  assert.deepEqual(worst(fleet([worker("a", { state: "draining" }), worker("b", { state: "unreachable" })])), [Level.trouble, "No worker accepts clients"]);
  assert.deepEqual(worst(fleet([worker("a"), worker("b", { state: "unreachable" })])), [Level.trouble, "b cannot be reached"]);
  assert.deepEqual(worst(fleet([worker("a")], { authority: undefined, why: "too few voters." })), [Level.trouble, "No leader: too few voters"]);
});

for (const [what, nodes, level, text] of [
  ["late", [worker("a"), worker("b", { state: "late", lastReport: 4200 })], Level.warning, "b has not reported for 4.2 s"],
  ["draining", [worker("a"), worker("b", { state: "draining", clientCount: 1 })], Level.warning, "b is draining, 1 client left"],
  ["nearly full", [worker("a"), worker("b", { clientCount: 90 })], Level.warning, "b is nearly full: 90 of 100 clients"],
  ["full", [worker("a", { clientCount: 100 })], Level.trouble, "Every worker is full"],
  ["a note", [worker("a", { notes: ["duplicate: another server is called so"] })], Level.warning, "a another server is called so"],
  ["damaged data", [worker("a", { origins: [{ origin: "a", state: "broken" }] })], Level.trouble, "a does not serve its store, which is damaged"],
  ["data alone on one server", [worker("a", { origins: [{ origin: "a", state: "degraded" }] })], Level.fact, "a has no replica of its store until another worker joins"],
  ["data short of copies", [worker("a", { origins: [{ origin: "b", state: "degraded", why: "c is away" }] }), worker("b")], Level.warning, "a has too few replicas of store b: c is away"],
]) test(`it says so: ${what}`, () => assert.deepEqual(worst(fleet(nodes)), [level, text]));

test("a server that left is no trouble, one that was lost is", () => {
  const gone = fleet([worker("a"), worker("b", { state: "gone" })]);
  const events = (...kinds) => ({ ...gone, events: kinds.map((kind, time) => ({ time, kind, node: "b", text: "" })) });
  assert.equal(worst(events("came", "draining", "gone"))[0], Level.fact);
  assert.equal(worst(events("came", "unreachable", "gone"))[0], Level.trouble);
  assert.equal(servers(events("came", "unreachable", "gone"))[0].stateText, "lost");
  assert.equal(worst(gone)[0], Level.trouble);
  assert.equal(worst({ ...gone, eventsHidden: true, left: ["b"] })[0], Level.fact);
  assert.equal(worst({ ...gone, eventsHidden: true, left: [] })[0], Level.trouble);
});

test("a server without a fleet needs no manager", () =>
  assert.deepEqual(judge({ manager: "a", epoch: 0, nodes: [worker("a", { clustersPort: 0 })] }), []));

test("servers in trouble stand on top, the others by name, and those that only manage are among them", () => {
  const rows = servers(fleet([worker("w-10"), worker("w-9"), worker("w-11", { state: "late" })]));
  assert.deepEqual(rows.map(row => row.node), ["w-11", "m", "w-9", "w-10"]);
});

test("a dedicated manager has its load if it reports one, and adds no capacity", () => {
  const older = { address: "127.0.0.1:1", node: "m", role: 2, linked: true };
  const newer = { ...older, node: "n", cpuUsage: 40, processCpuUsage: 2, processMemory: 1024 };
  const rows = servers(fleet([worker("w")], { voters: [older, newer] }));
  assert.deepEqual(rows.slice(0, 2).map(row => [row.cpu, row.processMemory, row.isWorker]), [[undefined, undefined, false], [2, 1024, false]]);
  assert.equal(totals(rows).capacity, 100);
});

test("a lost server has no clients", () => {
  const { servers: count, clients, capacity } = totals(servers(fleet([worker("a"), worker("b", { state: "unreachable" })])));
  assert.deepEqual([count, clients, capacity], [3, 10, 100]);
});

test("messages a second come from two views, by the age of the reports in them", () => {
  const [before, now] = [fleet([worker("a", { messageTotal: 100, lastReport: 500 })]), fleet([worker("a", { messageTotal: 300, lastReport: 500 })])];
  assert.equal(rates(before, now, 2).get("a").messages, 100);

  // The same report once more, and a server that has started anew, say nothing.
  const known = rates(before, now, 2);
  assert.equal(rates(now, fleet([worker("a", { messageTotal: 300, lastReport: 1500 })]), 1, known).get("a").messages, 100);
  assert.equal(rates(now, fleet([worker("a", { messageTotal: 5 })]), 1).get("a").messages, undefined);
});

test("a moment without a spare processor is no trouble, half a minute is", () => {
  const busy = fleet([worker("a", { cpuUsage: 100 })]);
  let known = rates(null, busy, 0);
  assert.deepEqual(judge(busy, known), []);
  for (let second = 0; second < 30; second++) known = rates(busy, busy, 1, known);
  assert.deepEqual(worst(busy, known), [Level.warning, "a is at 100 % CPU"]);
});

test("numbers are written for people", () => {
  assert.deepEqual([bytes(900), bytes(121372672), bytes(2 ** 31), bytes(undefined)], ["900 B", "116 MiB", "2.0 GiB", "–"]);
  assert.deepEqual([duration(400), duration(61000), duration(7200000)], ["0.4 s", "1 min", "2 h"]);
});

test("a worker that cannot write is not called draining", () => {
  const view = fleet([worker("a", { state: "draining", notReady: 1 }), worker("b")]);
  assert.equal(servers(view)[0].stateText, "not ready");
  assert.deepEqual(worst(view), [Level.warning, "a is not ready, and gets no new clients until it can write"]);
  const stopping = fleet([worker("a", { state: "draining", notReady: 1, lastResort: 1 }), worker("b")]);
  assert.deepEqual(worst(stopping), [Level.warning, "a is not ready, and gets only the clients that no other worker can take"]);
});

test("a starting worker is called starting", () => {
  const view = fleet([worker("a", { state: "draining", notReady: 1, lastResort: 1, starting: 1 }), worker("b")]);
  assert.equal(servers(view)[0].stateText, "starting");
  assert.deepEqual(worst(view), [Level.warning, "a is starting"]);
});

test("version 0.10 is listed after 0.9", () => {
  const rows = servers(fleet([worker("a", { handlerVersion: "0.10.0" }), worker("b", { handlerVersion: "0.9.0" })]));
  assert.deepEqual(versions(rows, "handlerVersion"), [["0.9.0", 1], ["0.10.0", 1]]);
});

test("the CPU is that of the process", () => {
  const view = fleet([worker("a", { cpuUsage: 99, processCpuUsage: 4 })]);
  assert.equal(servers(view, rates(undefined, view, 0)).find(server => server.node === "a").cpu, 4);
});

test("only voters that vote count as spare", () => {
  const withVoters = (...changes) => fleet([worker("a")], { voters: changes.map((more, index) => ({ address: `h:${index}`, linked: true, ...more })) });
  assert.equal(spareVoters(withVoters({}, {}, {}, {}, {})).spare, 2);
  assert.equal(spareVoters(withVoters({}, { linked: false }, { admitted: false })).spare, -1);
  assert.deepEqual(worst(withVoters({}, {}, { silent: 900 })), [Level.warning, "The fleet has no leader if one more voter fails"]);
});

test("versions are counted while a rollout runs", () => {
  const rows = servers(fleet([worker("a", { release: "0.7.0", handlerVersion: "2.0" }), worker("b", { release: "0.7.0", handlerVersion: "1.0" })]));
  assert.deepEqual(versions(rows, "release"), [["0.7.0", 2], ["unknown", 1]]);
  assert.deepEqual(versions(rows, "handlerVersion"), [["1.0", 1], ["2.0", 1]]);
});

test("the dashboards of the other running nodes are offered, each once", () => {
  const at = node => `http://${node}:9280/`;
  const voters = [{ node: "m", linked: true, dashboard: at("m") }, { node: "a", linked: true, dashboard: at("a") }, { node: "lost", dashboard: at("lost") }];
  const nodes = [
    worker("a", { dashboard: at("a") }), worker("own", { dashboard: at("own") }), worker("old"), worker("odd", { dashboard: "javascript:x" }),
    worker("gone", { state: "gone", dashboard: at("gone") }),
  ];

  assert.deepEqual(otherDashboards(fleet(nodes, { voters }), "own"), [{ node: "m", url: at("m") }, { node: "a", url: at("a") }]);
});
