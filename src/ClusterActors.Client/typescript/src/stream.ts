import { type Condition, live, reconnecting, refused } from "./condition.ts";
import { errorOf, isOtherHistory, withCode } from "./errors.ts";
import { loginsOf } from "./logins.ts";
import { type ConnectionFailure, type Monitor, type MonitoredStream, monitorOf } from "./monitor.ts";
import { markStreamError, refusalBySignalR } from "./sentences.ts";
import { listenToStatus } from "./status.ts";
import { delayAfter, type Timer } from "./timing.ts";
import type { HubConnectionLike, LiveError, StreamOptions } from "./types.ts";
import { errorInItem, type Hello, type HubError, type Invocation } from "./wire.ts";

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
  /** Whether it is a stream of a room hub, which waits for the hello and has its error as its last item. */
  readonly isOfRoom?: boolean;
  /** Returns why the stream of a room may not be opened now, as the same object each time. It is asked again after each change of the monitor. */
  admit?(hello: Hello): Condition | undefined;
  /** Whether the stream is live without an item. */
  readonly mayBeSilent?: boolean;
  /** A reader that is full pauses the stream until it is idle. */
  isFull?(): boolean;
  isIdle?(): boolean;
  /** Returns true if it has handled the error, and the next stream can be opened immediately. */
  recover?(error: LiveError): boolean;
  /** Whether the reader stops the stream when it has what it needs. Such a stream is no part of the status. */
  readonly isBrief?: boolean;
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

const conditionOf = (error: HubError, cause?: unknown): Condition => (error.kind === "refused" ? refused : reconnecting)(errorOf(error, cause));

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
  #obstacle: Condition | undefined;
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
    return !this.#reader.isBrief;
  }

  get isDelaying(): boolean {
    return this.#phase === "delaying";
  }

  /** Whether the reader has been told that it is not admitted. */
  get isTurnedAway(): boolean {
    return this.condition === this.#obstacle;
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
    const hello = this.#reader.isOfRoom ? loginsOf(this.#connection).hello : undefined;
    if (this.#reader.isOfRoom && !hello) return this.#awaitHello();
    if (hello && !this.#isAdmitted(hello)) return;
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
    if (this.#obstacle) this.#close("waiting");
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

  #awaitHello(): void {
    const refusal = loginsOf(this.#connection).greeting?.lastingRefusal;
    if (!refusal || refusal === this.condition.error) return;
    this.#setCondition(refused(refusal));
    queueMicrotask(() => this.#phase !== "stopped" && this.#reader.fail(refusal));
  }

  /** A page that replaces its queries opens the new ones just before the old ones end. So an obstacle is reported only if it outlasts the task. */
  #isAdmitted(hello: Hello): boolean {
    const obstacle = this.#reader.admit?.(hello);
    if (obstacle === this.#obstacle) return !obstacle;
    this.#obstacle = obstacle;
    this.#monitor.defer(this, obstacle && (() => {
      this.#setCondition(obstacle);
      this.#reader.fail(obstacle.error!);
    }));
    return !obstacle;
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
          this.#end(this.#conditionAfter(error));
        }),
        complete: () => whileOpen(() => {
          subscription.source = undefined;
          this.#end(reconnecting(new Error(this.#reader.isOfRoom ? "The server is not available." : `The server ended the stream of ${this.#name}.`)));
        }),
      });
    });
  }

  #conditionAfter(error: LiveError): Condition {
    if (!this.#reader.isOfRoom) return markStreamError(error).isRefusal ? { status: "refused", error } : reconnecting(withCode(error, "failed"));
    const refusal = refusalBySignalR(error);
    return refusal ? conditionOf(refusal, error) : reconnecting(withCode(error, "failed"));
  }

  #receive(item: unknown): void {
    const error = this.#reader.isOfRoom && errorInItem(item);
    if (error) return this.#end(conditionOf(error));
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
    this.#monitor.defer(this, undefined);
    this.#obstacle = undefined;
    this.#subscription?.source?.dispose();
    this.#subscription = undefined;
  }

  #setCondition(condition: Condition): void {
    if (condition === this.condition) return;
    this.condition = condition;
    this.#monitor.changed();
  }
}
