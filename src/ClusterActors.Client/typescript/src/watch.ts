// Watches a view through an application's own hub. The views of offered rooms are in live-view.ts.
import { checkStreamArguments, guard, report } from "./callbacks.ts";
import { painter } from "./painter.ts";
import { applyPatch } from "./patch.ts";
import { Stream } from "./stream.ts";
import type { HubConnectionLike, StreamOptions } from "./types.ts";
import { readPatch } from "./wire.ts";

/**
 * Calls `onView` with the newest view of a room, through any reconnect. The hub method returns the result of `WatchChangesAsync`.
 * Views are frozen, and share their unchanged parts. You can call this before `start()`. A failed stream is opened again.
 * If `onView` is slow, or its promise is pending, the views in between are skipped. Returns a function that ends the watch.
 */
export function watch<TView = any>(
  connection: HubConnectionLike, method: string, args: readonly unknown[], onView: (view: TView) => void, options: StreamOptions = {}): () => void {
  checkStreamArguments(connection, args, onView);
  const { onError } = options;
  let view: unknown, undrawn: unknown;
  let isDrawing = false, isStopped = false;

  function draw() {
    if (undrawn === undefined || isDrawing || isStopped) return;
    const newest = undrawn as TView;
    undrawn = undefined;
    const drawing = guard(onError, method, () => onView(newest));
    isDrawing = drawing !== undefined;
    drawing?.then(() => {
      isDrawing = false;
      painter.request(draw);
    });
  }

  const stream = new Stream(connection, method, options, {
    open() {
      view = undefined;
      return [method, ...args];
    },
    receive(item) {
      undrawn = view = applyPatch(view, readPatch(item));
      painter.request(draw);
    },
    fail: error => report(onError, method, error),
  });
  stream.resume();
  return () => {
    isStopped = true;
    stream.stop();
  };
}
