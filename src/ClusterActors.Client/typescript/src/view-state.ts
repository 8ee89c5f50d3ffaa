// Pure state: this module has no timers, no I/O and no imports.

/** The epoch names one run of a room, and the count is that of the calls in this run. Versions of two epochs cannot be compared. */
export interface Version {
  readonly epoch: number | string;
  readonly count: number;
  /** The version of a stored reply can be later than that of its save. Otherwise it is exact, and all later calls are after it. */
  readonly isExact?: boolean;
}

/** The optimistic function of a call. */
export type Change = (view: any) => unknown;

/** A call of the page, as the views see it. */
export interface ViewedCall {
  readonly number: number;
  change: Change | undefined;
  /** A version that is known to lack the call. */
  after: Version | undefined;
  /** The number of the last view that had arrived when the call was first sent. */
  sentAfter?: number;
  reply?: { readonly version: Version | undefined; readonly stream: number };
  /** Whether the real view of the page has the call. */
  isShown: boolean;
  /** The last view that `change` has got, and its result. */
  input?: unknown;
  output?: unknown;
}

interface RealView {
  readonly view: unknown;
  readonly version: Version | undefined;
  readonly stream: number;
  readonly number: number;
}

const maxHeldViews = 100;

/** Tells whether a view has the save of a call. The first view of a stream has every save from before the stream was opened. */
function compare({ version, stream, number }: RealView, { sentAfter, reply, after }: ViewedCall): "has" | "lacks" | "may have" {
  if (sentAfter === undefined || number <= sentAfter) return "lacks";
  if (reply) {
    // The views of a decorated room have no versions. This guess can be early, but never shows a change twice.
    if (!reply.version || !version || stream > reply.stream) return "has";
    if (version.epoch === reply.version.epoch && version.count >= reply.version.count) return "has";
    if (version.epoch === reply.version.epoch && reply.version.isExact) return "lacks";
  }
  return after && version?.epoch === after.epoch && version.count <= after.count ? "lacks" : "may have";
}

/**
 * Decides what a page shows of one room: a real view, with the optimistic changes of the calls that this view lacks.
 * A view that may have an optimistic call is held back.
 */
export class ViewState {
  /** The view for the page; undefined while there is none. */
  shown: unknown;

  /** The number of the newest stream. */
  stream = 0;

  readonly #apply: (change: Change, view: unknown) => unknown;
  readonly #calls = new Set<ViewedCall>();
  #base: RealView | undefined;
  #held: RealView[] = [];
  #arrivals = 0;
  #lastCall = 0;

  /** The function applies a call's change to a view. It returns undefined if that has failed. */
  constructor(apply: (change: Change, view: unknown) => unknown) {
    this.#apply = apply;
  }

  /** The number of the real view that a newer one waits behind; undefined if none waits. */
  get heldBehind(): number | undefined {
    return this.#held.length > 0 ? this.#base?.number ?? 0 : undefined;
  }

  /** Whether only a new stream can tell if the view has a call. */
  get needsNewStream(): boolean {
    const newest = this.#held.at(-1) ?? this.#base;
    if (newest?.stream !== this.stream) return false;
    return [...this.#calls].some(call => call.reply && compare(newest, call) === "may have" && call.reply.version?.epoch !== newest.version?.epoch);
  }

  /** Returns a new call, which can have an optimistic change. `after` is the version of the last reply before it was made. */
  made(change: Change | undefined, after: Version | undefined): ViewedCall {
    const call = { number: ++this.#lastCall, change, after, isShown: false };
    if (change) {
      this.#calls.add(call);
      this.#settle();
    }
    return call;
  }

  sent(call: ViewedCall): void {
    call.sentAfter ??= this.#arrivals;
  }

  answered(call: ViewedCall, version: Version | undefined): void {
    call.reply = { version, stream: this.stream };
    for (const later of version?.isExact ? this.#calls : []) {
      if (later.number > call.number) later.after = version;
    }
    this.#calls.add(call);
    this.#settle();
  }

  /** Forgets a call that has failed, or for which no view is expected any more. */
  remove(call: ViewedCall): void {
    if (this.#calls.delete(call)) this.#settle();
  }

  opened(): void {
    this.stream++;
  }

  received(view: unknown, version: Version | undefined): void {
    this.#held.push({ view, version, stream: this.stream, number: ++this.#arrivals });
    if (this.#held.length > maxHeldViews) this.#held.shift();
    this.#settle();
  }

  /** Forgets all views, as after a refusal. */
  clear(): void {
    this.#base = undefined;
    this.#held = [];
    this.#settle();
  }

  /** Shows the newest view, and gives up the changes that it may have. */
  stopHolding(): void {
    const newest = this.#held.at(-1);
    for (const call of this.#calls) {
      if (newest && compare(newest, call) === "may have") call.change = undefined;
    }
    this.#settle();
  }

  #isCertain(view: RealView): boolean {
    for (const call of this.#calls) {
      if (call.change && compare(view, call) === "may have") return false;
    }
    return true;
  }

  #settle(): void {
    const released = this.#held.findLastIndex(view => this.#isCertain(view)) + 1;
    const base = this.#base = this.#held.splice(0, released).at(-1) ?? this.#base;
    this.shown = base && this.#withChanges(base);
  }

  /** Forgets the calls that a view has, and applies the changes of the others. */
  #withChanges(base: RealView): unknown {
    let { view } = base;
    for (const call of this.#calls) {
      if (call.reply && compare(base, call) === "has") {
        call.isShown = true;
        this.#calls.delete(call);
      } else if (call.change) {
        if (call.input !== view) [call.input, call.output] = [view, this.#apply(call.change, view)];
        if (call.output === undefined) call.change = undefined;
        else view = call.output;
      }
    }
    return view;
  }
}
