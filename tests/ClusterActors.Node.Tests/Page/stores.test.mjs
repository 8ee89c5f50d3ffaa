// What the page makes of the data view. PageSpecs runs this file next to the modules of the page.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Level } from "./fleet.js";
import { backupAge, describeReplica, holders, moves, problems } from "./stores.js";

const replica = (node, more = {}) => ({ node, counts: true, there: true, behind: 0, behindMs: 0, ...more });
const store = (name, more = {}) => ({ name, state: "serving", served: true, primary: "a", wanted: 1, replicas: [replica("b")], ...more });
const worker = (node, more = {}) => ({ node, live: true, leaving: false, freeBytes: 2 ** 35, ...more });
const view = (partitions, more = {}) => ({ leader: "m", settled: true, partitions, localStores: [], workers: [worker("a"), worker("b")], ...more });

test("healthy data has no problems, also while it moves", () => {
  const data = view([store("fleet/0", { move: "moving the primary from a to b" }), store("fleet/1", { move: "moving the primary from a to b" })]);
  assert.deepEqual(problems(data), []);
  assert.deepEqual(moves(data), ["Partitions 0, 1: moving the primary from a to b"]);
});

test("a store that is not served is never only a fact", () => {
  for (const state of ["restoring", "waiting", "broken", "unknown", "a state of a later version"]) {
    for (const settled of [true, false]) {
      for (const data of [view([store("fleet/0", { state })], { settled }), view([], { settled, localStores: [store("a", { state })], workers: [] })]) {
        assert.ok(problems(data)[0].level > Level.fact, state);
        assert.ok(problems(data)[0].action, state);
      }
    }
  }
});

test("partitions with the same problem share one line", () => {
  const lost = number => store(`fleet/${number}`, { state: "waiting", primary: "c", problem: `no copy of fleet/${number} answers`, replicas: [] });
  const data = view(Array.from({ length: 256 }, (_, number) => number < 100 ? lost(number) : store(`fleet/${number}`)));
  assert.deepEqual(problems(data), [{
    level: Level.trouble, text: "Partitions 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11 and 88 more are unavailable", why: "no copy of fleet/N answers", action: "Start c again",
  }]);
});

test("the leader's action is shown, and the worst problem comes first", () => {
  const data = view([store("fleet/0", { state: "degraded" })], { localStores: [store("c", { state: "waiting", action: "Adopt it" })] });
  assert.deepEqual(problems(data).map(problem => [problem.text, problem.action]), [
    ["Local store c is unavailable", "Adopt it"], ["Partition 0 has too few replicas", "Wait until the fleet has rebuilt the replicas"],
  ]);
});

test("missing replicas are only a fact with a single worker", () => {
  const [problem] = problems(view([store("fleet/0", { state: "degraded", replicas: [] })], { workers: [worker("a")] }));
  assert.deepEqual([problem.level, problem.action], [Level.fact, "Add a worker"]);
});

test("a nearly full disk is a warning, and an unknown one is not", () => assert.deepEqual(
  problems(view([], { workers: [worker("a", { freeBytes: 2 ** 29 }), worker("b", { freeBytes: undefined })] })).map(({ level, text }) => [level, text]),
  [[Level.warning, "a has only 512 MiB of free disk"]]));

test("each worker has its stores and its longest lag, and a lost worker with data comes first", () => {
  const slow = replica("b", { counts: false, behind: 9000, behindMs: 3000 });
  const rows = holders(view(
    [store("fleet/0", { replicas: [replica("b", { behind: 1, behindMs: 5 })] }), store("fleet/1", { replicas: [slow] }), store("fleet/2", { primary: "z", replicas: [] })],
    { localStores: [store("a")], workers: [worker("a"), worker("b"), worker("empty", { live: false })] }));
  assert.deepEqual(rows.map(row => [row.node, row.state, row.partitions.length, row.localStores.length, row.lag]), [
    ["z", "offline", 1, 0, undefined], ["a", "up", 2, 1, undefined], ["b", "up", 2, 1, slow],
  ]);
  assert.equal(describeReplica(slow), "b (not in sync, 9,000 records, 3.0 s behind)");
});

test("the last backup has an age", () => assert.deepEqual(
  [{}, { lastBackup: 0 }, { lastBackup: 9e6 }, { partial: true }].map(data => backupAge(data, 7.2e6)), ["never", "2 h ago", "0.0 s ago", "unknown"]));
