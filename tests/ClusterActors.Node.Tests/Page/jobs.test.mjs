import assert from "node:assert/strict";
import { test } from "node:test";
import { ordersFor, showsWork } from "./jobfigures.js";

test("a listing that fails is an alert only where there are jobs or schedules", () => {
  const none = { schedules: [], setAside: [] };

  assert.deepEqual([showsWork(none, undefined), showsWork(none, [])], [false, false]);
  assert.ok(showsWork(none, [{ name: "Send" }]));
  assert.ok(showsWork({ ...none, schedules: [{ name: "Nightly" }] }, undefined));
  assert.ok(showsWork({ ...none, setAside: [{ type: "invoice", jobs: 1, calls: 0, alarms: 0 }] }, []));
});

test("only work that is set aside can be dropped", () => {
  assert.deepEqual(["running", "waiting", "failing", "set-aside"].map(state => ordersFor({ state }).join()), ["cancel", "cancel", "retry,cancel", "retry,drop"]);
});
