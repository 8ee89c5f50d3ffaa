import assert from "node:assert/strict";
import { test } from "node:test";
import { indent, roomRows, roomTroubles, roomTypes } from "./roomfigures.js";

test("a running room that has saved nothing is listed after the last page", () => {
  const first = { saved: ["a", "b"], unreadable: ["b"], next: "b", running: { a: "w1", aa: "w2" } };
  const notes = pages => roomRows(pages).map(row => `${row.id} ${row.note}`);

  assert.deepEqual(notes([first]), ["a on w1", "b unreadable"]);
  assert.deepEqual(notes([first, { saved: ["constructor"], unreadable: [], running: first.running }]), ["a on w1", "b unreadable", "constructor ", "aa nothing saved, on w2"]);
});

test("an indented state keeps its numbers and texts", () => {
  assert.equal(indent('{"id":9007199254740993,"price":1.50,"text":"7 \\"8\\"","n":[-1E+5,true]}'),
    '{\n  "id": 9007199254740993,\n  "price": 1.50,\n  "text": "7 \\"8\\"",\n  "n": [\n    -1E+5,\n    true\n  ]\n}');
});

test("a stored type that no instance has gets a row and a warning", () => {
  const view = { hosts: [{ node: "w1", hasLease: true, types: [{ type: "lot", live: 1, calls: 0 }] }], silent: [], unregisteredTypes: ["auction"] };

  assert.deepEqual(roomTypes(view).map(row => `${row.type} ${row.workers.length}`), ["auction 0", "lot 1"]);
  assert.deepEqual(roomTroubles(view).map(trouble => trouble.text), ["Rooms of the type auction are stored, but no instance has that type"]);
});

test("a worker that holds its jobs is reported with the reason", () => {
  const host = (node, held) => ({ node, held, hasLease: true, overdueAlarms: 0 });
  const troubles = roomTroubles({ hosts: [host("w1", null), host("w2", "worker.holdBackgroundWork is on")], silent: [] });

  assert.deepEqual(troubles.map(trouble => trouble.text), ["w2 holds jobs, schedules and alarms, because worker.holdBackgroundWork is on"]);
});
