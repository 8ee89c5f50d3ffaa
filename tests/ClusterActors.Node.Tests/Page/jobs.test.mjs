import assert from "node:assert/strict";
import { test } from "node:test";
import { jobTroubles, ordersFor, showsWork } from "./jobfigures.js";

test("set-aside work and schedules that need an operator are named in the summary", () => {
  const schedules = [
    { name: "Due", lateMs: 900 },
    { name: "Late", lateMs: 180000 },
    { name: "Hung", state: "overrunning", isRunning: true, lateMs: 180000 },
    { name: "Paused", state: "paused", isPaused: true, hasFailed: true },
    { name: "Failed", hasFailed: true },
    { name: "Again", hasFailed: true, isRunning: true },
    { name: "Gone", state: "unregistered", lateMs: 180000 },
  ];

  assert.deepEqual(jobTroubles({ schedules, setAside: [{ type: "invoice", jobs: 1200, calls: 1, alarms: 0 }] }).map(({ level, text }) => `${level} ${text}`), [
    "1 The schedule Late is late by 3 min",
    "1 The schedule Hung is running too long",
    "0 The schedule Paused is paused",
    "1 The schedule Failed is waiting after a failed run",
    "1 The schedule Gone is not registered on any worker",
    "1 1,200 jobs of invoice are set aside",
    "1 1 one-way call of invoice is set aside",
  ]);
  assert.deepEqual(jobTroubles(undefined), []);
});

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
