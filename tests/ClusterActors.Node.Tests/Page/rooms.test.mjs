import assert from "node:assert/strict";
import { test } from "node:test";
import { indent, roomRows, roomTypes } from "./roomfigures.js";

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

test("a stored type that no instance has gets a row", () => {
  const view = { hosts: [{ node: "w1", hasLease: true, types: [{ type: "lot", live: 1, calls: 0 }] }], silent: [], unregisteredTypes: ["auction"] };

  assert.deepEqual(roomTypes(view).map(row => `${row.type} ${row.workers.length}`), ["auction 0", "lot 1"]);
});
