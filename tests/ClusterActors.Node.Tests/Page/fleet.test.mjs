// What the page makes of a view, run by PageSpecs with the module of the page beside this file.
import assert from "node:assert/strict";
import { test } from "node:test";
import { bytes, duration, Level, otherDashboards, rates, runsHandler, sentence, servers, spareVoters, totals, troubles, versions } from "./fleet.js";

const worker = (node, more = {}) => ({ node, state: "up", role: 1, lastReport: 300, clientCount: 10, maxClientCount: 100, cpuUsage: 20, ...more });

// Has the health that the server would add, unless a test gives its own parts of it.
function fleet(nodes, { voters = [{ address: "127.0.0.1:1", node: "m", role: 2, linked: true }], ...health } = {}) {
  const others = voters.filter(voter => !nodes.some(server => server.node === voter.node)).map(voter => ({ ...voter, state: voter.linked ? "up" : "unreachable" }));
  const servers = [...nodes, ...others].map(({ node, state, address }) => ({ node, state, address }));
  return { manager: "m", authority: "m", epoch: 1, nodes, voters, health: { problems: [], servers, voting: voters.length, ...health } };
}

const judge = (view, known) => troubles(view, servers(view, known));
const worst = (view, known) => {
  const [first] = judge(view, known);
  return [first.level, sentence(first)];
};

test("the summary has each problem of the server once, and those of other sources by their level", () => {
  const problems = [{ level: "error", node: "b", text: "cannot be reached" }, { level: "warning", node: "unlisted", text: "cannot vote" }, { level: "info", text: "Fine" }];
  const view = fleet([worker("a"), worker("b", { state: "unreachable" })], { problems });
  assert.deepEqual(
    troubles(view, servers(view), [{ level: Level.warning, text: "Calls fail" }]).map(sentence), ["b cannot be reached", "Calls fail", "unlisted cannot vote", "Fine"]);
  assert.deepEqual(judge(fleet([worker("a")])), []);
});

test("a row has the state that the server names, also without a report", () => {
  const view = fleet([worker("a", { state: "gone" })], { servers: [{ node: "a", state: "lost" }, { node: "b", state: "unreachable" }] });
  assert.deepEqual(servers(view).map(row => [row.stateText, row.sign, row.isWorker]), [["lost", "✕", true], ["unreachable", "✕", false]]);
});

test("a worker without a port has no capacity, and only an application runs no handler", () => {
  const rows = more => servers(fleet([worker("a")], { servers: [{ node: "a", state: "up", ...more }] }));
  assert.deepEqual([{ lacksPort: true }, { application: true }].map(more => [totals(rows(more)).capacity, runsHandler(rows(more))]), [[0, true], [100, false]]);
});

test("servers in trouble stand on top, the others by name, and those that only manage are among them", () => {
  const rows = servers(fleet([worker("w-10"), worker("w-9"), worker("w-11")], { problems: [{ level: "warning", node: "w-11", text: "is late" }] }));
  assert.deepEqual(rows.map(row => row.node), ["w-11", "m", "w-9", "w-10"]);
});

test("a dedicated manager has its load if it reports one, and adds no capacity", () => {
  const older = { address: "127.0.0.1:1", node: "m", role: 2, linked: true };
  const newer = { ...older, address: "127.0.0.1:2", node: "n", cpuUsage: 40, processCpuUsage: 2, processMemory: 1024 };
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

test("version 0.10 is listed after 0.9", () => {
  const rows = servers(fleet([worker("a", { handlerVersion: "0.10.0" }), worker("b", { handlerVersion: "0.9.0" })]));
  assert.deepEqual(versions(rows, "handlerVersion"), [["0.9.0", 1], ["0.10.0", 1]]);
});

test("the CPU is that of the process", () => {
  const view = fleet([worker("a", { cpuUsage: 99, processCpuUsage: 4 })]);
  assert.equal(servers(view, rates(undefined, view, 0)).find(server => server.node === "a").cpu, 4);
});

test("the voters beyond a majority are spare", () =>
  assert.deepEqual([5, 3, 2].map(voting => spareVoters({ voters: Array(5), health: { voting } }).spare), [2, 0, -1]));

test("versions are counted while a rollout runs", () => {
  const rows = servers(fleet([worker("a", { release: "0.7.0", handlerVersion: "2.0" }), worker("b", { release: "0.7.0", handlerVersion: "1.0" })]));
  assert.deepEqual(versions(rows, "release"), [["0.7.0", 2], ["unknown", 1]]);
  assert.deepEqual(versions(rows, "handlerVersion"), [["1.0", 1], ["2.0", 1]]);
});

test("the dashboards of the other running nodes are offered, each once", () => {
  const at = node => `http://${node}:9280/`;
  const voters = [{ node: "m", address: "m:1", linked: true, dashboard: at("m") }, { node: "a", linked: true, dashboard: at("a") }, { node: "lost", address: "lost:1", dashboard: at("lost") }];
  const nodes = [
    worker("a", { dashboard: at("a") }), worker("own", { dashboard: at("own") }), worker("old"), worker("odd", { dashboard: "javascript:x" }),
    worker("gone", { state: "gone", dashboard: at("gone") }),
  ];

  assert.deepEqual(otherDashboards(fleet(nodes, { voters }), "own"), [{ node: "a", url: at("a") }, { node: "m", url: at("m") }]);
});
