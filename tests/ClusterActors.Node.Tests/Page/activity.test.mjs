import assert from "node:assert/strict";
import { test } from "node:test";
import { activityTroubles, hubMethods, latencyText, missingReports } from "./activityfigures.js";
import { roomTypes } from "./roomfigures.js";

const calls = more => ({ perSecond: 1, count: 100, refused: 0, errors: 0, p99Ms: 5, ...more });
const activity = more => ({ workers: [], silent: [], hubs: [], rooms: [], projections: [], errors: [], ...more });
const hub = methods => [{ name: "Shop", methods: Object.entries(methods).map(([name, more]) => ({ name, streams: 0, calls: calls(more) })) }];
const lines = troubles => troubles.map(({ level, text }) => `${level} ${text}`);

test("a few failing calls are a warning, and many are an error with their cause", () => {
  const errors = [{ source: "hub", name: "Shop", operation: "Bid", type: "IOException", lastAgoMs: 10 }];
  const rooms = [{ type: "lot", calls: calls({ count: 0, errors: 1 }) }];

  assert.deepEqual(lines(activityTroubles(activity({ hubs: hub({ Bid: { errors: 50 }, Find: { errors: 5 } }), rooms, errors }))), [
    "2 Shop.Bid: 50 of 100 calls failed in the last minute (IOException)",
    "1 Shop.Find: 5 of 100 calls failed in the last minute",
    "1 Rooms of lot: 1 error in the last minute",
  ]);
});

test("refusals and errors older than a minute leave all well, and a slow method is only noted", () => {
  const errors = [{ source: "hub", name: "Shop", operation: "Bid", lastAgoMs: 60000 }, { source: "caller", name: "lot", type: "Timeout", lastAgoMs: 60000 }];

  assert.deepEqual(lines(activityTroubles(activity({ hubs: hub({ Bid: { refused: 100 }, Find: { p99Ms: 2300 } }), errors }))), [
    "0 The slowest calls to Shop.Find take 2.3 s",
  ]);
});

test("a call without a result and a failing or late projection are warnings", () => {
  const errors = [{ source: "caller", name: "lot", type: "Timeout", lastAgoMs: 59000 }];
  const projections = [{ name: "lot/A", lagMs: 2000, failing: 1 }, { name: "lot/B", lagMs: 90000, failing: 0 }, { name: "lot/C", lagMs: 2000, failing: 0 }];

  assert.deepEqual(lines(activityTroubles(activity({ errors, projections }))), [
    "1 Calls to rooms of lot failed in the last minute (Timeout)",
    "1 The projection lot/A is 2.0 s behind, and fails for 1 room",
    "1 The projection lot/B is 1 min behind",
  ]);
});

test("failing methods come first, then slow ones, and unused ones last", () => {
  const hubs = hub({ A: { count: 0 }, B: {}, C: { p99Ms: 1000 }, D: { errors: 1 } });

  assert.deepEqual(hubMethods(activity({ hubs })).map(method => method.name), ["D", "C", "B", "A"]);
  assert.deepEqual([undefined, 0.004, 0.456, 12.3, 999.9, 1500].map(latencyText), ["–", "0.01 ms", "0.46 ms", "12 ms", "1000 ms", "1.5 s"]);
});

test("a worker without figures is named with the reason, unless another line reports it", () => {
  const worker = (node, more) => ({ node, isWorker: true, state: "up", ...more });
  const rows = [
    worker("fine"), worker("mute"), worker("outside"),
    worker("known"), worker("dead", { state: "unreachable" }), worker("new", { starting: true }), worker("manager", { isWorker: false }),
  ];

  assert.deepEqual(lines(missingReports(activity({ workers: ["fine"], silent: ["mute", "known", "dead"] }), rows, ["known"])), [
    "1 No figures of hubs and rooms from mute: no reply",
    "0 No figures of hubs and rooms from outside: not in the Akka.Cluster",
  ]);
});

test("the rate of a room type includes a worker that reports only its counters", () => {
  const view = total => ({ hosts: ["new", "old"].map(node => ({ node, types: [{ type: "lot", live: 2, calls: total }] })) });
  const rooms = [{ type: "lot", calls: calls(), workers: { new: calls({ perSecond: 7 }) } }];

  const [{ live, perSecond }] = roomTypes(view(30), view(10), 2, activity({ rooms }));

  assert.deepEqual([live, perSecond], [4, 17]);
});
