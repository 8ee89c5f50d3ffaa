import assert from "node:assert/strict";
import { test } from "node:test";
import { History } from "./history.js";

const worker = (failureTotal, handlerSamples, handlerTime) => [{ node: "a", isWorker: true, state: "up", clientCount: 1, failureTotal, handlerSamples, handlerTime }];

test("the live views continue the server's history without a gap", () => {
  const history = new History({ times: [100_000], servers: { a: { clients: [1], errors: [0], handlerMs: [1] } } });

  history.add(106, worker(5, 10, 10_000));
  history.add(108, worker(6, 15, 20_000));
  history.add(110, worker(13, 20, 30_000));

  assert.deepEqual(history.times, [100, 110]);
  assert.deepEqual(history.lines("errors")[0].values, [0, 2]);
  assert.deepEqual(history.lines("handlerMs")[0].values, [1, 2]);
});

test("a restart leaves a gap instead of a negative rate", () => {
  const history = new History();

  for (const [seconds, failures] of [[0, 0], [1, 3], [11, 1]]) history.add(seconds, worker(failures, 0, 0));

  assert.deepEqual(history.lines("errors")[0].values, [3, null]);
});
