import { checked, guard, isThenable, type OnError, report } from "./callbacks.ts";
import type { Condition } from "./condition.ts";
import { painter, storePainter } from "./painter.ts";
import { applyPatch, frozenCopy } from "./patch.ts";
import type { OpenCall, Optimistic, RoomViews } from "./room-views.ts";
import { listenToStatus } from "./status.ts";
import { type Reader, Stream } from "./stream.ts";
import type { Timer } from "./timing.ts";
import type { HubConnectionLike, LiveError, LiveStore, StreamOptions, ViewState as ViewSnapshot } from "./types.ts";
import { type Change, type ViewedCall, ViewState } from "./view-state.ts";
import { type Hello, type Invocation, readViewItem } from "./wire.ts";

// How long a call waits for its view after its reply, and for a callback that may itself be waiting for that call.
const viewTimeout = 10000, callbackTimeout = 1000;

// How long views wait for the reply to an optimistic call. It is longer than the server timeout, so that a lost connection is noticed first.
const holdTimeout = 30000;

type Snapshot = ViewSnapshot<unknown>;

const noView: Snapshot = Object.freeze({ view: undefined, error: undefined });

/** What differs between the view of a room and a watched query. */
export interface ViewSource {
  readonly name: string;
  readonly invocation: Invocation;
  changeIn(optimistic: Optimistic): Change | undefined;
  /** Returns why no stream may be opened now. Otherwise the view has a place until `release`. */
  admit?(hello: Hello): Condition | undefined;
  release?(): void;
  /** Returns the present value of `ViewState.series`. */
  series?(): string;
}

/** One call of a watch's callback, until its promise has ended. */
interface Run {
  isCalling: boolean;
}

interface Watch {
  readonly callback: (view?: any) => unknown;
  readonly onError: OnError;
  /** A store's listener is called at each change of the snapshot, and gets no errors. */
  readonly isStore: boolean;
  readonly draw: () => void;
  /** The last snapshot that it has been given, and the revision of that. */
  given: Snapshot;
  revision: number;
  run?: Run;
}

/** A call of the page that has no reply yet. */
interface Pending {
  readonly call: ViewedCall;
  /** The runs that were going on when the call was made. The call does not wait for those with true, because they may be awaiting it. */
  readonly runs: Map<Run | undefined, boolean>;
}

/** A call that has its reply, and waits until each watch has its view. */
interface Wait extends Pending {
  readonly resolve: () => void;
  readonly timers: Timer[];
  /** The first revision that has the call. */
  revision?: number;
}

/** Gives all watches of a room's view, or of one query, their views from one stream, and lets the room's calls wait for them. */
export class LiveView {
  readonly store: LiveStore<Snapshot> = {
    get: () => this.#snapshot,
    subscribe: listener => checked(listener) && this.#add(() => void listener(), {}, true),
  };

  /** A watch keeps this object from being collected. */
  owner: object | undefined;

  readonly #connection: HubConnectionLike;
  readonly #room: RoomViews;
  readonly #source: ViewSource;
  readonly #name: string;
  readonly #pending = new Map<OpenCall, Pending>();
  readonly #watches = new Set<Watch>();
  readonly #waits = new Set<Wait>();
  #state = this.#createState();
  #snapshot = noView;
  #series: string | undefined;
  #stream: Stream | undefined;
  #error: LiveError | undefined;
  #hold: { behind?: number; timer?: Timer } = {};
  #hasPlainViews = false;

  // Whether a stream has been refused since the last view.
  #isRefused = false;

  // It rises with each change of the snapshot.
  #revision = 0;

  constructor(connection: HubConnectionLike, room: RoomViews, source: ViewSource) {
    this.#connection = connection;
    this.#room = room;
    this.#source = source;
    this.#name = source.name;
  }

  watch(onView: (view: unknown) => unknown, options: StreamOptions): () => void {
    return this.#add(onView, options, false);
  }

  made(open: OpenCall): void {
    const runs: Pending["runs"] = new Map([...this.#watches].flatMap(({ run }) => run ? [[run, run.isCalling]] : []));
    this.#pending.set(open, { call: this.#state.made(this.#source.changeIn(open.optimistic), open.after), runs });
  }

  sent(open: OpenCall): void {
    const pending = this.#pending.get(open);
    if (pending) this.#state.sent(pending.call);
  }

  showChange(open: OpenCall): void {
    if (this.#source.changeIn(open.optimistic)) this.#show({ isUrgent: true });
  }

  failed(open: OpenCall): void {
    const pending = this.#take(open);
    if (pending) this.#state.remove(pending.call);
    this.#show({ isUrgent: true });
  }

  /** Adds a wait to a call whose reply has arrived `age` ms ago. */
  answered(open: OpenCall, age: number): void {
    const pending = this.#take(open);
    if (!pending) return;
    this.#state.answered(pending.call, this.#hasPlainViews ? undefined : open.reply!.version);
    open.waits.push(new Promise(resolve => this.#beginWait({ ...pending, resolve, timers: [] }, viewTimeout - age)));
  }

  #take(open: OpenCall): Pending | undefined {
    const pending = this.#pending.get(open);
    this.#pending.delete(open);
    return pending;
  }

  #createState(): ViewState {
    return new ViewState((change, view) => this.#applyChange(change, view));
  }

  #add(callback: Watch["callback"], options: StreamOptions, isStore: boolean): () => void {
    const { onError } = options;
    const watch: Watch = { callback, onError, isStore, given: noView, revision: 0, draw: () => this.#draw(watch) };
    this.#watches.add(watch);
    this.#stream ??= new Stream(this.#connection, this.#name, {}, this.#createReader());
    this.#room.add(this);
    this.#stream.resume();
    const stopStatus = listenToStatus(this.#connection, this.#stream, options);
    const error = this.#error;
    queueMicrotask(() => {
      watch.draw();
      if (error && !isStore && this.#watches.has(watch)) report(onError, this.#name, error);
    });
    return () => {
      stopStatus();
      this.#watches.delete(watch);

      // React's strict mode subscribes again at once.
      queueMicrotask(() => this.#watches.size === 0 ? this.#stop() : this.#endWaits());
    };
  }

  #createReader(): Reader {
    let view: unknown;
    return {
      isOfRoom: true,
      admit: this.#source.admit,
      open: () => {
        view = undefined;
        this.#hasPlainViews = false;
        this.#state.opened();
        this.#restartHold();
        if (this.#followSeries()) this.#show();
        return this.#source.invocation;
      },
      receive: item => {
        // The first view of a stream ends an outage, so a callback gets it even if it is the same number or text as before.
        for (const watch of view === undefined ? this.#watches : []) {
          if (!watch.isStore) [watch.given, watch.revision] = [noView, 0];
        }
        const { patch, version, isPlain } = readViewItem(item);
        view = applyPatch(view, patch);
        this.#hasPlainViews = isPlain;
        this.#error = undefined;
        this.#isRefused = false;
        this.#state.received(view, version);
        this.#show();
      },
      fail: error => {
        if (this.#stream?.condition.status === "refused") {
          this.#isRefused = true;
          this.#state.clear();
        }

        // A call may have ended the cause, so it waits for a stream from after its reply.
        for (const wait of this.#waits) {
          if (wait.call.reply!.stream < this.#state.stream || this.#stream?.isTurnedAway) this.#endWait(wait);
        }
        this.#setError(error);
        this.#report(error);
        if (this.#waits.size > 0) this.#stream?.reopen();
      },
      connectionFailed: ({ error, isUntold, isRefusal }) => {
        if (isRefusal) this.#setError(error);
        this.#report(error, isUntold);
      },
      abandon: () => this.#stop(),
    };
  }

  /** Forgets the result of another user. Returns whether the user has changed. */
  #followSeries(): boolean {
    const series = this.#source.series?.();
    if (series === this.#series) return false;
    this.#series = series;
    this.#state.clear();
    return true;
  }

  #stop(): void {
    this.#stream?.stop();
    this.#stream = undefined;
    this.#source.release?.();
    for (const wait of this.#waits) this.#endWait(wait);
    if (this.#watches.size > 0) return clearTimeout(this.#hold.timer);
    this.#error = undefined;
    this.#isRefused = false;
    this.#room.remove(this);
    this.#pending.clear();
    this.#state = this.#createState();
    this.#show();
  }

  #setError(error: LiveError): void {
    this.#followSeries();
    if (error?.message !== this.#error?.message) this.#error = error;
    this.#show({ isUrgent: true });
  }

  #report(error: unknown, isUntold: (callback: OnError) => boolean = () => true): void {
    for (const { onError, isStore } of [...this.#watches]) {
      if (!isStore && isUntold(onError)) report(onError, this.#name, error);
    }
  }

  /** The state is in the middle of a step, so the callbacks are called afterwards. */
  #applyChange(change: Change, view: unknown): unknown {
    try {
      const changed = change(view);
      if (changed === undefined || isThenable(changed)) throw new TypeError("An optimistic function must return the new view, and cannot be async.");
      return frozenCopy(changed);
    } catch (error) {
      queueMicrotask(() => [...this.#watches].some(watch => !watch.isStore) ? this.#report(error) : report(undefined, "an optimistic function", error));
      return undefined;
    }
  }

  /** Passes on what the state has decided. The page's own actions are urgent, and do not wait for the painter. */
  #show({ isUrgent = false } = {}): void {
    const { shown: view, heldBehind } = this.#state;
    if (view !== this.#snapshot.view || this.#error !== this.#snapshot.error || (this.#error && this.#series !== this.#snapshot.series)) {
      const marks = { ...this.#isRefused && { isRefused: true as const }, ...this.#series !== undefined && { series: this.#series } };
      this.#snapshot = view === undefined && !this.#error ? noView : Object.freeze({ view, error: this.#error, ...marks });
      this.#revision++;
    }
    if (heldBehind !== this.#hold.behind) this.#restartHold();
    for (const wait of this.#waits) {
      if (wait.call.isShown) wait.revision ??= this.#revision;
    }
    for (const watch of [...this.#watches].filter(each => each.revision < this.#revision)) {
      if (isUrgent) watch.draw();
      else (watch.isStore ? storePainter : painter).request(watch.draw);
    }
    this.#endWaits();
    if (this.#state.needsNewStream) this.#stream?.reopen();
  }

  #restartHold(): void {
    clearTimeout(this.#hold.timer);
    const behind = this.#state.heldBehind;
    const expire = () => {
      if (this.#connection.state === "Connected") this.#state.stopHolding();
      this.#show();
    };
    this.#hold = { behind, timer: behind === undefined ? undefined : setTimeout(expire, holdTimeout) };
  }

  #draw(watch: Watch): void {
    const { callback } = watch;
    while (!watch.run && watch.revision < this.#revision && this.#watches.has(watch)) {
      const snapshot = this.#snapshot;
      const isNews = watch.isStore ? snapshot !== watch.given : snapshot.view !== undefined && snapshot.view !== watch.given.view;
      [watch.given, watch.revision] = [snapshot, this.#revision];
      if (!isNews) break;
      const run: Run = watch.run = { isCalling: true };
      const running = guard(watch.onError, this.#name, () => callback(snapshot.view));
      run.isCalling = false;
      if (!running) watch.run = undefined;
      running?.then(() => {
        watch.run = undefined;
        painter.request(watch.draw);
      });
    }
    this.#endWaits();
  }

  #beginWait(wait: Wait, timeout: number): void {
    const { call, runs } = wait;
    const version = call.reply?.version;
    this.#waits.add(wait);
    if (!this.#stream || this.#stream.isTurnedAway || (!version && !call.change)) this.#endWait(wait);
    else if (version && this.#stream.isDelaying) this.#stream.reopen();
    this.#show();

    // Without a version, only an optimistic change waits for the next view.
    if (!version) wait.resolve();
    if (!this.#waits.has(wait)) return;
    const expire = () => {
      this.#endWait(wait);
      this.#show({ isUrgent: true });
    };
    const skipRuns = () => {
      for (const run of runs.keys()) runs.set(run, true);
      this.#endWaits();
    };
    wait.timers.push(setTimeout(expire, timeout));
    if (runs.size > 0) wait.timers.push(setTimeout(skipRuns, callbackTimeout));
  }

  #endWaits(): void {
    for (const wait of this.#waits) {
      const { revision, runs } = wait;
      if (revision !== undefined && [...this.#watches].every(watch => watch.revision >= revision || runs.get(watch.run))) this.#endWait(wait);
    }
  }

  /** A change with a version stays until a view has it, because it has happened. */
  #endWait(wait: Wait): void {
    const { call } = wait;
    this.#waits.delete(wait);
    for (const timer of wait.timers) clearTimeout(timer);
    if (!call.change || !call.reply?.version || !this.#stream || this.#state.shown === undefined) this.#state.remove(call);
    wait.resolve();
  }
}
