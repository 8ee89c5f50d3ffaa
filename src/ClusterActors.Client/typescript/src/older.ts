// Reads earlier entries of a history. A read changes nothing, so it is simply repeated.
import { defaultCommandTimeout } from "./command.ts";
import { commandError, invalidArgument } from "./errors.ts";
import { maxEntries } from "./follow.ts";
import { Stream } from "./stream.ts";
import type { HistoryEntry, HubConnectionLike, OlderOptions } from "./types.ts";
import { isEnd, olderStream, readHistoryItem, type RoomAddress } from "./wire.ts";

// As for a command, an unexpected exception that keeps coming is a bug.
const maxFailedReads = 4;

export async function older(connection: HubConnectionLike, room: RoomAddress, options: OlderOptions = {}): Promise<HistoryEntry<unknown>[]> {
  const { before = null, limit = 50, timeout = defaultCommandTimeout, signal } = options;
  if (before !== null && !(Number.isSafeInteger(before) && before >= 0))
    throw invalidArgument(new TypeError(`"before" must be a whole number from 0, but is ${JSON.stringify(before)}.`));
  if (!(Number.isInteger(limit) && limit >= 1 && limit <= maxEntries))
    throw invalidArgument(new TypeError(`"limit" must be a whole number from 1 to ${maxEntries}, but is ${JSON.stringify(limit)}.`));
  if (signal?.aborted) throw signal.reason;

  const name = `${room.type}.older`;
  let entries: HistoryEntry<unknown>[] = [];
  let failures = 0;
  let resolve!: () => void, reject!: (error: unknown) => void;
  const ended = new Promise<void>((...ends) => { [resolve, reject] = ends; });
  const stream: Stream = new Stream(connection, name, {}, {
    isOfRoom: true,
    isBrief: true,
    open() {
      entries = [];
      return olderStream(room, before, limit);
    },
    receive(item) {
      if (isEnd(item)) return resolve();
      const { number, value } = readHistoryItem(item, name);
      entries.push({ number, value });
    },
    fail(error) {
      const passes = error.code === "unavailable" || error.code === "overloaded";
      if (stream.condition.status === "refused" || (!passes && ++failures >= maxFailedReads)) reject(error);
    },
    connectionFailed: ({ error, isRefusal }) => isRefusal && reject(error),
    abandon: reject,
  });
  const timer = setTimeout(() => reject(commandError("The server is not available.", "unavailable", false, stream.condition.error)), timeout);
  const abort = () => reject(signal?.reason);
  try {
    signal?.addEventListener("abort", abort);
    stream.resume();
    await ended;
    return entries.reverse();
  } finally {
    stream.stop();
    clearTimeout(timer);
    signal?.removeEventListener("abort", abort);
  }
}
