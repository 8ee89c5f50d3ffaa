import assert from "node:assert/strict";
import { test } from "node:test";
import { hubMethods, latencyText, projectionState } from "./activityfigures.js";
import { roomTypes } from "./roomfigures.js";

const calls = more => ({ perSecond: 1, count: 100, refused: 0, errors: 0, p99Ms: 5, ...more });
const activity = more => ({ workers: [], silent: [], hubs: [], rooms: [], projections: [], errors: [], ...more });
const hub = methods => [{ name: "Shop", methods: Object.entries(methods).map(([name, more]) => ({ name, streams: 0, calls: calls(more) })) }];

test("a projection is not up to date while it is rebuilt", () => {
  const states = [{}, { pending: 1 }, { isRebuilding: true }, { isRebuilding: true, failing: 1 }].map(more => projectionState({ pending: 0, lagMs: 0, ...more }));

  assert.deepEqual(states.map(state => state.text), ["up to date", "delivering", "rebuilding", "failing"]);
});

test("failing methods come first, then slow ones, and unused ones last", () => {
  const hubs = hub({ A: { count: 0 }, B: {}, C: { p99Ms: 1000 }, D: { errors: 1 } });

  assert.deepEqual(hubMethods(activity({ hubs })).map(method => method.name), ["D", "C", "B", "A"]);
  assert.deepEqual([undefined, 0.004, 0.456, 12.3, 999.9, 1500].map(latencyText), ["–", "0.01 ms", "0.46 ms", "12 ms", "1000 ms", "1.5 s"]);
});

test("the rate of a room type includes a worker that reports only its counters", () => {
  const view = total => ({ hosts: ["new", "old"].map(node => ({ node, types: [{ type: "lot", live: 2, calls: total }] })) });
  const rooms = [{ type: "lot", calls: calls(), workers: { new: calls({ perSecond: 7 }) } }];

  const [{ live, perSecond }] = roomTypes(view(30), view(10), 2, activity({ rooms }));

  assert.deepEqual([live, perSecond], [4, 17]);
});
