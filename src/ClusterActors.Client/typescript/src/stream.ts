import { type Condition, live, reconnecting, refused } from "./condition.ts";
import { isOtherHistory, withCode } from "./errors.ts";
import { type ConnectionFailure, type Monitor, type MonitoredStream, monitorOf } from "./monitor.ts";
import { markStreamError } from "./sentences.ts";
import { listenToStatus } from "./status.ts";
import { delayAfter, type Timer } from "./timing.ts";
import type { HubConnectionLike, LiveError, StreamOptions } from "./types.ts";
import type { Invocation } from "./wire.ts";

// A stream that has lasted this long begins its retries with the shortest delay again.
const stableTime = 5000;

// A page can open its stream before the one-way call that admits its user has arrived. So the first such refusal gets a second chance.
const admissionDelay = 500;

// An instance that has no capacity for a stream gets this pause in addition to the usual one.
const overloadDelay = 1000;

// A busy history is trimmed again while the reader waits, so only a longer series of recoveries is delayed.
const maxImmediateRecoveries = 3;

/** What one kind of stream does with its items and failures. */
export interface Reader {
  /** Prepares for a new stream, and returns its invocation. */
  open(): Invocation;
  receive(item: unknown): void;
  fail(error: LiveError): void;
  /** Whether the stream is live without an item. */
  readonly mayBeSilent?: boolean;
  /** A reader that is full pauses the stream until it is idle. */
  isFull?(): boolean;
  isIdle?(): boolean;
  /** Returns true if it has handled the error, and the next stream can be opened immediately. */
  recover?(error: LiveError): boolean;
  /** Takes the end of a stream that does not last. Such a stream is no part of the status. */
  complete?(): void;
  /** Replaces `fail` for the errors of the connection. */
  connectionFailed?(failure: ConnectionFailure): void;
  /** Called when the page has closed the connection for good. */
  abandon?(error: LiveError | undefined): void;
}

/** A stream is `waiting` for a connection, `paused` until its reader is idle, and `delaying` after a failure. */
type Phase = "waiting" | "open" | "paused" | "delaying" | "stopped";

/** One invocation. It has a source until it has ended. */
interface Subscription {
  source?: { dispose(): void };
}

/** Keeps one stream open whenever there is a connection and its reader has room. */
export class Stream implements MonitoredStream {
  condition = reconnecting();

  readonly #connection: HubConnectionLike;
  readonly #monitor: Monitor;
  readonly #name: string;
  readonly #reader: Reader;
  readonly #onError: StreamOptions["onError"];
  readonly #stopStatus: () => void;
  #phase: Phase = "waiting";
  #subscription: Subscription | undefined;
  #timer: Timer | undefined;
  #failures = 0;
  #mayAwaitAdmission = true;

  constructor(connection: HubConnectionLike, name: string, options: StreamOptions, reader: Reader) {
    this.#connection = connection;
    this.#monitor = monitorOf(connection);
    this.#name = name;
    this.#reader = reader;
    this.#onError = options.onError;
    this.#stopStatus = listenToStatus(connection, this, options);
    this.#monitor.streams.add(this);
    this.#monitor.changed();
  }

  get isLasting(): boolean {
    return !this.#reader.complete;
  }

  get isDelaying(): boolean {
    return this.#phase === "delaying";
  }

  /** Replaces the stream, or ends the pause after its failure. */
  reopen(): void {
    this.#close("waiting");
    this.resume();
  }

  /** Opens the stream if that is due. */
  resume(): void {
    if (this.#phase === "paused" && this.#reader.isIdle?.()) this.#phase = "waiting";
    if (this.#phase !== "waiting" || this.#connection.state !== "Connected" || this.#reader.isFull?.()) return;
    this.#phase = "open";
    this.#timer = setTimeout(() => {
      this.#failures = 0;
      this.#mayAwaitAdmission = false;
      if (this.#reader.mayBeSilent) this.#setCondition(live);
    }, stableTime);
    if (this.#reader.mayBeSilent && !this.condition.error) this.#setCondition(live);
    this.#subscribe();
  }

  connectionFailed(failure: ConnectionFailure): void {
    this.#setCondition(reconnecting(failure.error));
    if (this.#reader.connectionFailed) this.#reader.connectionFailed(failure);
    else if (failure.isUntold(this.#onError)) this.#reader.fail(failure.error);
  }

  abandon(error: LiveError | undefined): void {
    this.#close("stopped");
    this.#monitor.streams.delete(this);
    this.#reader.abandon?.(error);
  }

  stop(): void {
    this.#close("stopped");
    this.#stopStatus();
    this.#monitor.streams.delete(this);
    this.#monitor.changed();
  }

  #subscribe(): void {
    const subscription: Subscription = this.#subscription = {};

    // A closed stream can still deliver the items that have already arrived.
    const whileOpen = (handle: () => void) => {
      try {
        if (this.#subscription === subscription) handle();
      } catch (error) {
        this.#end(isOtherHistory(error) ? refused(error) : reconnecting(withCode(error, "failed")));
      }
    };
    whileOpen(() => {
      subscription.source = this.#connection.stream(...this.#reader.open()).subscribe({
        next: item => whileOpen(() => this.#receive(item)),
        error: error => whileOpen(() => {
          subscription.source = undefined;
          this.#end(markStreamError(error).isRefusal ? { status: "refused", error } : reconnecting(withCode(error, "failed")));
        }),
        complete: () => whileOpen(() => {
          subscription.source = undefined;
          if (this.#reader.complete) this.#reader.complete();
          else this.#end(reconnecting(new Error(`The server ended the stream of ${this.#name}.`)));
        }),
      });
    });
  }

  #receive(item: unknown): void {
    this.#mayAwaitAdmission = false;
    this.#reader.receive(item);
    this.#setCondition(live);

    // SignalR cannot slow a stream down, so it is closed until the reader has caught up.
    if (this.#reader.isFull?.()) this.#close("paused");
  }

  #end(condition: Condition): void {
    this.#close("delaying");

    // SignalR ends the streams of a lost connection just before it changes the state. That is not a failure of the stream.
    queueMicrotask(() => {
      if (this.#phase !== "delaying") return;
      if (this.#connection.state === "Connected") return this.#retry(condition);
      this.#failures = 0;
      if (this.condition === live) this.#setCondition(reconnecting());
      this.#wait();
    });
  }

  #retry(condition: Condition): void {
    const error = condition.error as LiveError;
    if (this.#reader.recover?.(error)) {
      this.#delay(this.#failures++ < maxImmediateRecoveries ? 0 : delayAfter(0));
    } else if (this.#mayAwaitAdmission && error?.code === "forbidden") {
      this.#mayAwaitAdmission = false;
      if (this.condition === live) this.#setCondition(reconnecting());
      this.#delay(admissionDelay);
    } else {
      withCode(error, "refused");
      this.#setCondition(condition);
      this.#delay(delayAfter(this.#failures++) + (error?.code === "overloaded" ? overloadDelay : 0));
      this.#reader.fail(error);
    }
  }

  #delay(time: number): void {
    if (this.#phase !== "stopped") this.#timer = setTimeout(() => this.#wait(), time);
  }

  #wait(): void {
    this.#phase = "waiting";
    this.#monitor.changed();
  }

  #close(phase: Phase): void {
    if (this.#phase !== "stopped") this.#phase = phase;
    clearTimeout(this.#timer);
    this.#subscription?.source?.dispose();
    this.#subscription = undefined;
  }

  #setCondition(condition: Condition): void {
    if (condition === this.condition) return;
    this.condition = condition;
    this.#monitor.changed();
  }
}
