// Keeps a page up to date with a room, through Microsoft's SignalR client (@microsoft/signalr).
//
//   const { watch, follow, retryForever, startWithRetry } = ClusterActors;
//   const connection = new signalR.HubConnectionBuilder().withUrl("/chat").withAutomaticReconnect(retryForever).build();
//   watch(connection, "Watch", [id], view => render(view));
//   follow(connection, "Lines", [id], line => append(line));
//   await startWithRetry(connection);
//
// This file needs no build step. The npm package exports the same functions, and clusteractors.d.mts documents them.
globalThis.ClusterActors = (() => {
  "use strict";

  // A retry waits for a random part of a window that doubles after each failure. A stream that lasted for stableTime resets it. In ms.
  const [minWindow, maxWindow, stableTime] = [500, 5000, 5000];

  // A HubConnection has no event for start(), so a stream without a connection checks its state at this interval.
  const stateInterval = 100;

  const delayAfter = failures => Math.random() * Math.min(maxWindow, minWindow * 2 ** failures);

  const retryForever = Object.freeze({ nextRetryDelayInMilliseconds: retry => delayAfter(retry.previousRetryCount) });

  async function startWithRetry(connection, { onError, signal } = {}) {
    for (let failures = 0; connection.state !== "Connected"; failures++) {
      signal?.throwIfAborted();
      try {
        if (connection.state === "Disconnected") return await connection.start();
      } catch (error) {
        // SignalR keeps the status of a failed negotiation only in the message.
        const statusCode = Number(/Status code '(\d+)'/.exec(error?.message)?.[1]);
        if (statusCode === 401 || statusCode === 403) throw Object.assign(error, { statusCode });
        if (!signal?.aborted) report(onError, "start", error);
      }
      await new Promise(resolve => setTimeout(resolve, delayAfter(failures)));
    }
  }

  function watch(connection, method, args, onView, { onError } = {}) {
    checkArguments(connection, args, onView);
    let view;
    return keepStreaming(connection, method, {
      open() {
        view = undefined;
        return args;
      },
      receive(item) {
        // With MessagePack, the patch is a JSON text inside an object.
        view = applyPatch(view, typeof item?.Json === "string" ? JSON.parse(item.Json) : item);
        guard(onError, method, () => onView(view));
      },
      fail: error => report(onError, method, error),
    });
  }

  function follow(connection, method, args, onValue, { after = 0, onTrimmed, onError } = {}) {
    checkArguments(connection, args, onValue);
    if (!Number.isSafeInteger(after) || after < 0) throw new TypeError(`"after" must be a whole number from 0, but is ${JSON.stringify(after)}.`);
    return keepStreaming(connection, method, {
      open: () => [...args, after],
      receive(entry) {
        const [number, value] = entry?.Number === undefined ? [Number(entry?.number), entry?.value] : [Number(entry.Number), entry.Value];
        if (!Number.isSafeInteger(number)) throw new Error(`An item has no number. ${method} must return the result of WatchHistoryAsync.`);
        if (number <= after) return;
        after = number;
        guard(onError, method, () => onValue(value, number));
      },
      fail(error) {
        const first = Number(/begins at entry (\d+)\D*$/.exec(error?.message)?.[1]);
        if (first > 0) after = first - 1;
        if (first > 0 && onTrimmed) guard(onError, method, () => onTrimmed(first));
        else report(onError, method, error);
      },
    });
  }

  function checkArguments(connection, args, callback) {
    if (typeof connection?.stream !== "function") throw new TypeError("The first argument must be a HubConnection of @microsoft/signalr.");
    if (!Array.isArray(args)) throw new TypeError("The third argument must be an array with the arguments of the hub method.");
    if (typeof callback !== "function") throw new TypeError("The fourth argument must be a function.");
  }

  // Keeps one stream open whenever there is a connection. Returns a function that ends it.
  function keepStreaming(connection, method, { open, receive, fail }) {
    let timer, subscription, isStopped = false, failures = 0;

    function start() {
      if (connection.state !== "Connected") {
        timer = setTimeout(start, stateInterval);

        // A stopped connection must not keep Node.js running.
        if (connection.state === "Disconnected") timer.unref?.();
        return;
      }

      const startedAt = performance.now();
      let isOver = false;
      const end = error => {
        if (isOver || isStopped) return;
        isOver = true;
        subscription = undefined;

        // SignalR ends the streams of a lost connection just before it changes the state. That is not a failure of the stream.
        queueMicrotask(() => {
          if (isStopped) return;
          const isLost = connection.state !== "Connected";
          if (isLost || performance.now() - startedAt >= stableTime) failures = 0;
          timer = setTimeout(start, isLost ? 0 : delayAfter(failures++));
          if (!isLost) fail(error);
        });
      };

      try {
        subscription = connection.stream(method, ...open()).subscribe({
          next(item) {
            try {
              if (!isOver && !isStopped) receive(item);
            } catch (error) {
              subscription?.dispose();
              end(error);
            }
          },
          error: end,
          complete: () => end(new Error(`The server ended the stream of ${method}.`)),
        });
      } catch (error) {
        end(error);
      }
    }

    start();
    return () => {
      isStopped = true;
      clearTimeout(timer);
      subscription?.dispose();
      subscription = undefined;
    };
  }

  function guard(onError, method, callback) {
    try {
      callback();
    } catch (error) {
      report(onError, method, error);
    }
  }

  function report(onError, method, error) {
    if (onError) guard(undefined, method, () => onError(error));
    else console.error(`ClusterActors: ${method} failed.`, error);
  }

  // Applies a JSON Patch (RFC 6902) with the extra operation "append". Views are frozen, and share the parts that have not changed.
  function applyPatch(view, patch) {
    if (!Array.isArray(patch)) throw new Error("An item is not a patch. The hub method must return the result of WatchChangesAsync.");
    const root = { "": view };
    for (const operation of patch) {
      // The first key of a JSON Pointer is empty.
      const keys = operation.path.split("/").map(key => key.replaceAll("~1", "/").replaceAll("~0", "~"));
      const last = keys.pop();
      let parent = root;
      for (const key of keys) parent = write(parent, key, thaw(read(parent, key, operation)));
      applyOperation(parent, last, operation);
    }
    return freeze(root[""]);
  }

  function applyOperation(parent, key, operation) {
    const { op, value } = operation;
    if (typeof parent !== "object" || parent === null) throw mismatch(operation);
    if (op === "add") {
      if (!Array.isArray(parent)) write(parent, key, value);
      else if (key === "-") parent.push(value);
      else if (isIndex(key) && Number(key) <= parent.length) parent.splice(Number(key), 0, value);
      else throw mismatch(operation);
      return;
    }

    const old = read(parent, key, operation);
    if (op === "replace") write(parent, key, value);
    else if (op === "append" && typeof old === "string") write(parent, key, old + value);
    else if (op === "remove" && Array.isArray(parent)) parent.splice(Number(key), 1);
    else if (op === "remove") delete parent[key];
    else throw mismatch(operation);
  }

  const isIndex = key => /^(0|[1-9]\d*)$/.test(key);

  const mismatch = ({ op, path }) => new Error(`The operation "${op}" at "${path}" does not fit the view.`);

  // Only own members are read and written, so that a name such as __proto__ is data.
  function read(parent, key, operation) {
    if (typeof parent !== "object" || parent === null || !Object.hasOwn(parent, key) || (Array.isArray(parent) && !isIndex(key))) throw mismatch(operation);
    return parent[key];
  }

  function write(parent, key, value) {
    Object.defineProperty(parent, key, { value, enumerable: true, writable: true, configurable: true });
    return value;
  }

  const thaw = node => typeof node !== "object" || node === null || !Object.isFrozen(node) ? node : Array.isArray(node) ? [...node] : { ...node };

  function freeze(node) {
    if (!Object.isFrozen(node)) Object.values(Object.freeze(node)).forEach(freeze);
    return node;
  }

  return { watch, follow, retryForever, startWithRetry };
})();
