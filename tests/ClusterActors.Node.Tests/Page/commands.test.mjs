import assert from "node:assert/strict";
import { test } from "node:test";
import { commandSender } from "./commands.js";

/** Sends commands that end with these statuses, and returns for each the number of the first one that had its seq. */
async function seqsOf(...presses) {
  const seqs = [];
  const send = commandSender(async (_, { seq }) => {
    const { status } = presses[seqs.push(seq) - 1];
    if (status !== 200) throw Object.assign(new Error("Failed."), { status });
  });
  for (const { count = 1 } of presses) await send("a", { command: "add-workers", count }).catch(() => {});
  assert.ok(seqs.every(seq => seq.length <= 32));
  return seqs.map(seq => seqs.indexOf(seq));
}

test("a command keeps its seq until the worker has replied", async () => {
  assert.deepEqual(await seqsOf(...[0, 504, 503, 401, 200, 409, 200].map(status => ({ status }))), [0, 0, 0, 0, 0, 5, 6]);
});

test("another command gets another seq", async () => {
  assert.deepEqual(await seqsOf({ status: 0 }, { status: 200, count: 2 }, { status: 200 }), [0, 1, 2]);
});
