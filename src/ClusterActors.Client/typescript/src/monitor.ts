import { type OnError, report } from "./callbacks.ts";
import { type Condition, reconnecting, refused, worstOf } from "./condition.ts";
import { withCode } from "./errors.ts";
import { claimLoss, endLoss } from "./losses.ts";
import { Network } from "./network.ts";
import { perConnection } from "./per-connection.ts";
import { isClosedByServer, markDenial } from "./sentences.ts";
import { type Timer, unref } from "./timing.ts";
import type { HubConnectionLike, LiveError } from "./types.ts";

// A server sends a ping after 15 to 16 seconds of silence. SignalR's default waits for two of them.
const defaultServerTimeout = 30000, serverTimeout = 20000;

// A HubConnection has no event for start(), so its state is checked at this interval while it is not connected.
const stateInterval = 100;

/** An error of the connection, on its way to the streams. */
export interface ConnectionFailure {
  readonly error: LiveError;
  readonly isRefusal: boolean;
  /** Returns true once for each callback, so that one that several streams share gets the error once. */
  isUntold(callback: OnError): boolean;
}

export interface MonitoredStream {
  readonly condition: Condition;
  /** Whether the stream is a part of the connection's status. */
  readonly isLasting: boolean;
  resume(): void;
  connectionFailed(failure: ConnectionFailure): void;
  abandon(error: LiveError | undefined): void;
}

/** Gets the worst condition of the connection and its streams, and the connection's own unless it works. */
export type MonitorListener = (worst: Condition, outage: Condition | undefined) => void;

/** Knows the streams of a connection. It opens them when there is a connection, and combines their conditions into one status. */
export class Monitor {
  readonly streams = new Set<MonitoredStream>();
  readonly listeners = new Set<MonitorListener>();

  /** The callback of startWithRetry. */
  onError: OnError;

  /** Whether connectRooms starts the connection. A further attempt then does not end a denial. */
  isManaged = false;

  /** Whether the page has closed the connection for good. */
  isEnded = false;

  /** Why the connection has been ended before its start. Each use of it fails with this error. */
  unusable: Error | undefined;

  /** The number of commands and calls without an outcome. */
  pending = 0;

  readonly #connection: HubConnectionLike;
  readonly #network: Network;
  #outage = reconnecting();
  #timer: Timer | undefined;
  #isUpdateDue = false;
  readonly #deferred = new Map<MonitoredStream, () => void>();

  constructor(connection: HubConnectionLike) {
    this.#connection = connection;
    this.#network = new Network(connection, () => this.changed());
    if (connection.serverTimeoutInMilliseconds === defaultServerTimeout) connection.serverTimeoutInMilliseconds = serverTimeout;
    connection.onreconnecting?.(error => {
      claimLoss(this);
      this.#setOutage(reconnecting(error));
      if (error && isClosedByServer(error)) this.#report(error);
    });
    connection.onreconnected?.(() => {
      endLoss(this);
      this.changed();
    });
    connection.onclose?.(error => this.closed(error));
  }

  closed(error?: Error): void {
    endLoss(this);
    this.#setOutage(refused(withCode(error ?? new Error("The connection is closed."), "closed")));
    if (error) this.#report(error);
  }

  end(unusable?: Error): void {
    this.closed();
    if (unusable) this.#setOutage(refused(withCode(unusable, "closed")));
    this.isEnded = true;
    this.unusable = unusable;
    this.#abandonStreams();
  }

  /** A denial is reported once, and stays the status until an attempt succeeds. */
  attemptFailed(error: unknown): void {
    const wasDenied = this.#outage.error?.statusCode !== undefined && this.#outage.status === "refused";
    if (markDenial(error)) {
      this.#setOutage(refused(error));
      if (!wasDenied) this.#report(error as LiveError);
    } else if (!wasDenied) {
      this.#setOutage(reconnecting(error));
    }
  }

  /** Returns a function that removes the listener. */
  listen(listener: MonitorListener): () => void {
    this.listeners.add(listener);
    this.changed();
    return () => void this.listeners.delete(listener);
  }

  /** Updates the streams and the listeners after the current step. */
  changed(): void {
    if (this.#isUpdateDue) return;
    this.#isUpdateDue = true;
    queueMicrotask(() => this.#update());
  }

  /** Sets or cancels a stream's step for the next task. All steps share that task, and so one update. */
  defer(stream: MonitoredStream, step: (() => void) | undefined): void {
    if (!step) return void this.#deferred.delete(stream);
    if (this.#deferred.size === 0) setTimeout(() => this.#runDeferred());
    this.#deferred.set(stream, step);
  }

  #runDeferred(): void {
    for (const [stream, step] of this.#deferred) {
      this.#deferred.delete(stream);
      step();
    }
  }

  #setOutage(outage: Condition): void {
    if (!this.isEnded) this.#outage = outage;
    this.changed();
  }

  #report(error: LiveError): void {
    if (this.isEnded) return;
    const told = new Set<OnError>();
    const isUntold = (callback: OnError) => !told.has(callback) && Boolean(told.add(callback));
    for (const stream of this.streams) stream.connectionFailed({ error, isUntold, isRefusal: this.#outage.status === "refused" });
    if (this.onError && isUntold(this.onError)) report(this.onError, "the connection", error);
  }

  #abandonStreams(): void {
    for (const stream of this.streams) {
      if (this.unusable) stream.connectionFailed({ error: this.unusable, isRefusal: true, isUntold: () => true });
      stream.abandon(this.#outage.error);
    }
  }

  #update(): void {
    this.#isUpdateDue = false;
    clearTimeout(this.#timer);
    const state = this.isEnded ? "Disconnected" : this.#connection.state;
    const isRestarted = state === "Connecting" && this.#outage.status === "refused" && !this.isManaged;
    if (state === "Connected" || isRestarted) this.#outage = reconnecting();
    if (state === "Connected") {
      for (const stream of this.streams) stream.resume();
    } else if (this.isEnded) {
      this.#abandonStreams();
    } else if (this.streams.size + this.listeners.size > 0) {
      this.#timer = setTimeout(() => this.#update(), stateInterval);

      // A stopped connection must not keep Node.js running.
      if (state === "Disconnected") unref(this.#timer);
    }

    this.#network.follow(state === "Connected");
    const outage = state === "Connected" ? this.#network.outage : this.#outage;
    const worst = outage ?? worstOf([...this.streams].filter(stream => stream.isLasting).map(stream => stream.condition));
    for (const listener of this.listeners) listener(worst, outage);
  }
}

export const monitorOf = perConnection(connection => new Monitor(connection));
