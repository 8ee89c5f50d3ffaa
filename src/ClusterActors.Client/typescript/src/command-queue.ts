import { CallOrder, type CallPhase } from "./call-order.ts";
import { abortError, commandError, describe, errorOf, outcomeUnknown, unserializable } from "./errors.ts";
import { isLargerThan } from "./inputs.ts";
import { type Login, type Logins, loginsOf } from "./logins.ts";
import { type Monitor, monitorOf } from "./monitor.ts";
import { perConnection } from "./per-connection.ts";
import { type Failure, failureOf, isClosing, refusalBySignalR, withAdvice } from "./sentences.ts";
import { delayAfter, type Timer } from "./timing.ts";
import type { HubConnectionLike } from "./types.ts";
import { holdUnload } from "./unload.ts";
import { callMethod, commandKey, errorInReply, type Hello, type HubError } from "./wire.ts";

const maxCommandsInFlight = 32, maxCommands = 10000;

// An unexpected exception may come from an instance that is stopping. One that keeps coming is a bug, and must not hold up the others.
const maxFaults = 4;

export interface PreparedCommand {
  readonly method: string;
  readonly args: readonly unknown[];
  readonly timeout: number;
  readonly signal: AbortSignal | undefined;
  readonly confirmUnload: boolean | undefined;
}

/** A command without an outcome. */
interface Entry extends PreparedCommand {
  readonly lane: Lane;
  readonly number: number;
  readonly login: Login;
  /** It is on the clock of the day, which goes on while the device sleeps. */
  readonly deadline: number;
  readonly onSend: (() => void) | undefined;
  readonly resolve: (reply: unknown) => void;
  readonly reject: (error: unknown) => void;
  phase: CallPhase;
  attempts: number;
  /** The attempts that are in flight, or have ended without a proof that they have changed nothing. */
  doubts: number;
  faults: number;
  /** The key of a command. Each attempt of a call has a new one. */
  key?: string;
  /** Whether the last attempt was sent behind another call. */
  follows?: boolean;
  lastError?: unknown;
  delay?: Timer;
  releaseUnload?: () => void;
}

// React Native has no global crypto.
const randomWord = (): number => globalThis.crypto?.getRandomValues(new Uint32Array(1))[0] ?? Math.floor(Math.random() * 2 ** 32);

/** Commands that are sent in order: those of the function `command`, or the calls to one room. */
export class Lane {
  readonly name = Array.from({ length: 4 }, () => randomWord().toString(16).padStart(8, "0")).join("");
  readonly order = new CallOrder<Entry>();
  lastNumber = 0;

  /** A call in progress keeps this object from being collected. */
  owner: object | undefined;
}

/** Sends the commands of one connection, and repeats them until each has an outcome. */
class CommandQueue {
  /** The default of the commands' option. */
  confirmUnload = true;

  /** Called for each command that is given while there is a connection, with the time at which that began. */
  onActivity: ((connectedAt: number) => void) | undefined;

  readonly #connection: HubConnectionLike;
  readonly #monitor: Monitor;
  readonly #logins: Logins;
  readonly #commands = new Lane();
  readonly #busyRooms = new Set<Lane>();
  readonly #listener = () => this.#sendDue();
  #callsInFlight = 0;

  constructor(connection: HubConnectionLike) {
    this.#connection = connection;
    this.#monitor = monitorOf(connection);
    this.#logins = loginsOf(connection);
  }

  /** Throws unless there is space for another command. */
  admit(): void {
    if (this.#monitor.pending >= maxCommands)
      throw commandError(`${maxCommands} commands are waiting, which is the limit. Await some of them first.`, "too-many", false);
  }

  /** Resolves with the hub's reply. A call to a room has the lane of that room, and `onSend` is called before each of its attempts. */
  async run(command: PreparedCommand, lane: Lane = this.#commands, onSend?: () => void): Promise<unknown> {
    const { timeout, signal } = command;
    let entry!: Entry;
    const result = new Promise((resolve, reject) => {
      const [number, login, deadline] = [++lane.lastNumber, this.#logins.current(), Date.now() + timeout];
      entry = { ...command, lane, number, login, deadline, onSend, resolve, reject, phase: "waiting", attempts: 0, doubts: 0, faults: 0 };
    });
    const timer = setTimeout(() => this.#giveUp(entry), timeout);
    const abort = () => this.#fail(entry, abortError(signal?.reason, entry.doubts > 0));
    signal?.addEventListener("abort", abort);
    this.#add(entry);
    this.#sendDue();
    if (this.#isConnected && entry.login.knownAt !== undefined) this.onActivity?.(entry.login.knownAt);
    try {
      return await result;
    } finally {
      clearTimeout(timer);
      clearTimeout(entry.delay);
      signal?.removeEventListener("abort", abort);
    }
  }

  get #isConnected(): boolean {
    return this.#connection.state === "Connected";
  }

  #sendDue(): void {
    if (this.#monitor.isEnded) return this.#failAll();
    this.#logins.current();
    this.#sendCommands();
    const { hello } = this.#logins;
    for (const lane of this.#busyRooms) {
      if (!hello || !this.#isConnected || this.#callsInFlight >= hello.maxCalls) return;
      this.#sendCalls(lane.order, hello);
    }
  }

  /** The hub runs these in the order of their arrival. No further one is sent during a repeat. */
  #sendCommands(): void {
    let count = 0;
    for (const entry of this.#commands.order.calls) {
      if (!this.#isConnected || entry.login.tag === undefined || ++count > maxCommandsInFlight) return;
      if (entry.phase === "waiting") this.#send(entry, () => this.#connection.invoke!(entry.method, ...entry.args, entry.key ??= keyOf(entry)));
      if (entry.phase === "delaying" || entry.attempts > 1) return;
    }
  }

  /** Half of the places are only for the first call of each room, so that the calls to a lost room cannot take them all. */
  #sendCalls(order: CallOrder<Entry>, { maxCalls, maxCallBytes }: Hello): void {
    for (let next = order.next(); next; next = order.next()) {
      const { call, previous } = next;
      if (call.login.tag === undefined || (previous && this.#callsInFlight >= maxCalls / 2)) return;
      if (maxCallBytes !== null && isLargerThan(maxCallBytes, call.args)) {
        this.#fail(call, commandError("This is too large to send.", "too-large", call.doubts > 0));
        continue;
      }
      order.sent(call);
      call.follows = previous !== undefined;
      this.#send(call, () => this.#invokeCall(call));
    }
  }

  /** Each attempt names the oldest call anew, so that the room refuses a late copy of one that the page has given up. */
  #invokeCall(call: Entry): Promise<unknown> {
    call.onSend?.();
    const reply = this.#connection.invoke!(callMethod, ...call.args, keyOf(call));
    const end = () => {
      this.#callsInFlight--;
      this.#monitor.changed();
    };
    this.#callsInFlight++;
    reply.then(end, end);
    return reply;
  }

  async #send(entry: Entry, invoke: () => Promise<unknown>): Promise<void> {
    if (Date.now() >= entry.deadline) return this.#giveUp(entry);
    const isCall = entry.lane !== this.#commands;
    entry.phase = "sent";
    entry.attempts++;
    entry.doubts++;
    let hasFailedAtOnce: Promise<boolean> | undefined;
    try {
      const attempt = invoke();
      hasFailedAtOnce = Promise.race([attempt, undefined]).then(() => false, () => true);
      const reply = await attempt;
      const error = isCall ? errorInReply(reply) : undefined;
      if (!error) {
        entry.resolve(reply);
        return this.#remove(entry);
      }
      entry.phase = "delaying";
      entry.lastError = errorOf(error);
      this.#endUnlessRepeatable(entry, failureOfCall(error));
    } catch (error) {
      entry.phase = "delaying";
      entry.lastError = error;
      const failure = isCall ? failureOfCall(refusalBySignalR(error)) : failureOf(error, this.#isConnected);
      if (await isUnserializable(hasFailedAtOnce, error, entry.args)) this.#fail(entry, unserializable(entry.method, entry.doubts > 1, error));
      else this.#endUnlessRepeatable(entry, failure);
    }
    if (entry.lane.order.calls.has(entry)) this.#repeat(entry);
  }

  #repeat(entry: Entry): void {
    const wait = () => {
      entry.phase = "waiting";
      this.#monitor.changed();
    };

    // A call behind another one waits for that, and needs no pause of its own.
    if (entry.follows) {
      entry.attempts--;
      wait();
    } else {
      entry.delay = setTimeout(wait, delayAfter(entry.attempts - 1));
    }
  }

  #endUnlessRepeatable(entry: Entry, failure: Failure): void {
    if (failure.hasProof) entry.doubts--;
    if (failure.kind === "refusal") {
      const mayHaveHappened = entry.doubts > 0 || failure.code === outcomeUnknown;
      const reason = entry.lane === this.#commands ? withAdvice(failure.reason) : failure.reason;
      this.#fail(entry, commandError(reason, failure.code, mayHaveHappened, entry.lastError));
    } else if (failure.kind === "fault" && ++entry.faults >= maxFaults) {
      this.#giveUp(entry);
    }
  }

  #giveUp(entry: Entry): void {
    const [message, code] = entry.lane === this.#commands ? this.#endOfCommand(entry) : this.#endOfCall(entry);
    this.#fail(entry, commandError(message, code, entry.doubts > 0, entry.lastError));
  }

  #endOfCommand(entry: Entry): [message: string, code: string] {
    const { method, lastError } = entry;
    const reason = withAdvice(describe(lastError ?? "There was no result in time."));
    if (entry.doubts > 0) return [`${method}: outcome unknown. ${reason}`, outcomeUnknown];
    if (entry.faults >= maxFaults) return [`${method}: the room has failed. ${reason}`, "failed"];
    const cause = this.#hasOnlyQueued(entry) ? "it has waited in the page's queue behind earlier calls until its timeout" : "the server was not available";
    return [`${method}: ${cause}. Nothing has changed.`, "unavailable"];
  }

  /** A page shows these messages to its user. */
  #endOfCall(entry: Entry): [message: string, code: string | undefined] {
    const refusal = this.#logins.greeting?.refusal;
    const reason = entry.faults >= maxFaults ? describe(entry.lastError) : "The server has not confirmed this.";
    if (entry.doubts > 0) return [`${reason} Check whether it has taken effect before you try again.`, outcomeUnknown];
    if (entry.faults >= maxFaults) return [`${reason} Nothing has changed.`, "failed"];
    if (refusal) return [refusal.message, refusal.code];
    const cause = this.#hasOnlyQueued(entry) ? "This has waited too long in the page's queue, behind earlier calls" : "The server is not available";
    return [`${cause}. Nothing has changed.`, "unavailable"];
  }

  /** Whether a command was never sent, although there has been a connection for it. */
  #hasOnlyQueued({ phase, lastError, deadline }: Entry): boolean {
    const { knownAt = Infinity } = this.#logins.current();
    return phase === "waiting" && lastError === undefined && this.#isConnected && knownAt < deadline;
  }

  #failAll(): void {
    const reason = this.#monitor.unusable?.message ?? "The page has closed the connection.";
    for (const entry of [this.#commands, ...this.#busyRooms].flatMap(lane => [...lane.order.calls]))
      this.#fail(entry, commandError(entry.lane === this.#commands ? `${entry.method}: ${reason}` : reason, "closed", entry.doubts > 0));
  }

  #fail(entry: Entry, error: unknown): void {
    entry.reject(error);
    this.#remove(entry);
  }

  #add(entry: Entry): void {
    entry.lane.order.calls.add(entry);
    if (entry.lane !== this.#commands) this.#busyRooms.add(entry.lane);
    if (entry.confirmUnload ?? this.confirmUnload) entry.releaseUnload = holdUnload();
    this.#monitor.pending++;
    this.#monitor.listen(this.#listener);
  }

  #remove(entry: Entry): void {
    const { calls } = entry.lane.order;
    if (!calls.delete(entry)) return;
    if (calls.size === 0) this.#busyRooms.delete(entry.lane);
    entry.releaseUnload?.();
    if (--this.#monitor.pending === 0) this.#monitor.listeners.delete(this.#listener);
    this.#monitor.changed();
  }
}

function keyOf({ lane, login, number }: Entry): string {
  const [oldest] = lane.order.calls;
  return commandKey(lane.name, login.tag!, number, oldest!.number);
}

function failureOfCall(error: HubError | undefined): Failure {
  const hasProof = error?.mayHaveHappened === false;
  if (error?.kind === "refused") return { kind: "refusal", hasProof, reason: error.message, code: error.code };
  return { kind: !error || error.kind === "unavailable" ? "no outcome" : "fault", hasProof };
}

/** SignalR serializes a call before invoke() returns, so its promise has failed by then. With a stateful reconnect, it does that later. */
async function isUnserializable(hasFailedAtOnce: Promise<boolean> | undefined, error: unknown, args: readonly unknown[]): Promise<boolean> {
  if (await hasFailedAtOnce) return !isClosing(error);
  try {
    JSON.stringify(args);
    return false;
  } catch (failure) {
    return describe(failure) === describe(error);
  }
}

export const queueOf = perConnection(connection => new CommandQueue(connection));
