// Gives each entry of a history once and in order.
import { checkStreamArguments, guard, report } from "./callbacks.ts";
import { isOtherHistory, otherHistoryError, type StreamError } from "./errors.ts";
import { type Reader, Stream } from "./stream.ts";
import type { FollowOptions, HubConnectionLike, LiveError } from "./types.ts";
import { historyStream, type Invocation, readHistoryItem, type RoomAddress } from "./wire.ts";

// The number of entries that can wait for a slow callback.
const maxBacklog = 1000;

/** The largest number of entries that a page can ask for at once. */
export const maxEntries = 1000;

type Callback = () => unknown;

/**
 * Calls `onValue` for each entry of a room's history, once and in order, through any reconnect. The hub method gets the number of
 * the last entry after `args`, and returns the result of `WatchHistoryAsync`. You can call this before `start()`. A failed stream is
 * opened again. The callbacks run one at a time, and a promise that one returns delays the next. Returns a function that ends it.
 */
export function follow<TValue = any>(
  connection: HubConnectionLike, method: string, args: readonly unknown[], onValue: (value: TValue, number: number) => void,
  options: FollowOptions<TValue> = {}): () => void {
  checkStreamArguments(connection, args, onValue);
  return begin(connection, { invocation: [method, ...args], name: method, isOfRoom: false }, onValue, options);
}

export function followRoom(
  connection: HubConnectionLike, room: RoomAddress, onValue: (value: any, number: number) => void, options: FollowOptions = {}): () => void {
  return begin(connection, { invocation: historyStream(room), name: `${room.type}.follow`, isOfRoom: true }, onValue, options);
}

interface Source {
  readonly invocation: Invocation;
  readonly name: string;
  readonly isOfRoom: boolean;
}

function begin<TValue>(
  connection: HubConnectionLike, source: Source, onValue: (value: TValue, number: number) => void, options: FollowOptions<TValue>): () => void {
  const { after = 0, last } = options;
  if (!Number.isSafeInteger(after) || after < 0) throw new TypeError(`"after" must be a whole number from 0, but is ${JSON.stringify(after)}.`);
  if (last !== undefined && !(Number.isInteger(last) && last >= 1 && last <= maxEntries))
    throw new TypeError(`"last" must be a whole number from 1 to ${maxEntries}, but is ${JSON.stringify(last)}.`);
  const follower = new Follower(connection, source, onValue, { ...options, after });
  return () => follower.stop();
}

/** Where a follower is. */
interface Cursor {
  /** The last argument of the hub method: the last number seen, 0 for the oldest entry, or the negative count of the newest ones. */
  position: number;
  /** The history that the page has entries of, and its room. */
  historyId?: string;
  roomTag?: string;
}

class Follower<TValue> implements Reader {
  readonly mayBeSilent = true;
  readonly isOfRoom: boolean;

  readonly #invocation: Invocation;
  readonly #method: string;
  readonly #onValue: (value: TValue, number: number) => void;
  readonly #options: FollowOptions<TValue>;
  readonly #stream: Stream;
  readonly #cursor: Cursor;
  readonly #backlog: Callback[] = [];

  // Edits do not count against the backlog, because the next stream would send them all again. Only the newest of each entry waits.
  #edits = new Map<number, Callback>();
  #waitingEdits = 0;
  #isCalling = false;
  #isStopped = false;

  constructor(connection: HubConnectionLike, source: Source, onValue: (value: TValue, number: number) => void, options: FollowOptions<TValue>) {
    this.isOfRoom = source.isOfRoom;
    this.#invocation = source.invocation;
    this.#method = source.name;
    this.#onValue = onValue;
    this.#options = options;
    const kept: Partial<Cursor> = options.cursor ?? {};
    this.#cursor = Object.assign(kept, { position: kept.position ?? (options.after || this.#start) });
    this.#stream = new Stream(connection, this.#method, options, this);
    this.#stream.resume();
  }

  stop(): void {
    this.#isStopped = true;
    this.#stream.stop();
  }

  isFull(): boolean {
    return this.#backlog.length - this.#waitingEdits >= maxBacklog;
  }

  isIdle(): boolean {
    return !this.#isCalling;
  }

  open(): Invocation {
    return [...this.#invocation, this.#cursor.position];
  }

  receive(item: unknown): void {
    const { number, kind, value, historyId, roomTag } = readHistoryItem(item, this.#method);
    const { onReplaced, onErased } = this.#options;
    if (historyId) this.#enterHistory(historyId, roomTag);
    if (kind === "replaced") this.#enqueueEdit(number, () => onReplaced?.(value as TValue, number));
    if (kind === "erased") this.#enqueueEdit(number, () => onErased?.(number));
    if (kind !== "appended" || number <= this.#cursor.position) return;
    this.#cursor.position = number;
    const onValue = this.#onValue;
    this.#enqueue(() => onValue(value as TValue, number));
  }

  recover(error: StreamError): boolean {
    const { onTrimmed } = this.#options;
    if (isOtherHistory(error)) {
      if (!onTrimmed && !error.isSameRoom) return false;
      if (onTrimmed) this.#cursor.historyId = undefined;
      this.#skipTo(this.#start, 1, error);
      return true;
    }

    const { first } = error;
    if (first === undefined) return false;

    // The callback learns that the history has begun again.
    if (onTrimmed && first <= this.#cursor.position) this.#cursor.historyId = undefined;

    // A busy history soon trims that entry too, so the server chooses the oldest one.
    this.#skipTo(0, first, error);
    return true;
  }

  fail(error: LiveError): void {
    this.#enqueue(() => report(this.#options.onError, this.#method, error));
  }

  /** The position of a follower without entries. */
  get #start(): number {
    return this.#options.last ? -this.#options.last : 0;
  }

  #skipTo(position: number, first: number, error: LiveError): void {
    const { onTrimmed } = this.#options;
    this.#cursor.position = position;
    this.#edits = new Map();
    if (onTrimmed) this.#enqueue(() => onTrimmed(first));
    else this.fail(error);
  }

  /** A page that cannot clear its list continues only in the same room, and from the start of the new history. */
  #enterHistory(historyId: string, roomTag: string | undefined): void {
    const cursor = this.#cursor;
    const isSameRoom = Boolean(roomTag) && roomTag === cursor.roomTag;
    const mayContinue = isSameRoom && cursor.position <= 0 && !this.#options.onTrimmed;
    if (historyId !== (cursor.historyId ?? historyId) && !mayContinue) {
      const message = isSameRoom
        ? `The history of ${this.#method} was deleted, and begins again. Pass onTrimmed to clear the old entries.`
        : `${this.#method} gives another history than before, as after a change of the login. Reload, or pass onTrimmed to continue.`;
      throw otherHistoryError(message, isSameRoom);
    }
    cursor.historyId = historyId;
    cursor.roomTag = roomTag ?? cursor.roomTag;
  }

  /** Runs the callbacks one at a time, and waits for those that return a promise. */
  async #enqueue(callback: Callback): Promise<void> {
    this.#backlog.push(callback);
    if (this.#isCalling) return;
    this.#isCalling = true;
    while (this.#backlog.length > 0 && !this.#isStopped) {
      const running = guard(this.#options.onError, this.#method, this.#backlog.shift()!);
      if (running) await running;
    }
    this.#isCalling = false;
    this.#stream.resume();
  }

  #enqueueEdit(number: number, callback: Callback): void {
    const edits = this.#edits;
    const isWaiting = edits.has(number);
    edits.set(number, callback);
    if (isWaiting) return;
    this.#waitingEdits++;
    this.#enqueue(() => {
      const newest = edits.get(number)!;
      edits.delete(number);
      this.#waitingEdits--;
      return newest();
    });
  }
}
