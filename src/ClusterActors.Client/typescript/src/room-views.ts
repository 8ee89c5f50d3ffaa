import type { LiveView } from "./live-view.ts";
import type { Change, Version } from "./view-state.ts";
import type { CallReply } from "./wire.ts";

/** The optimistic functions of a call. */
export interface Optimistic {
  readonly ofView: Change | undefined;
  readonly ofQueries: ReadonlyMap<string, ((result: any, input: any) => unknown) | undefined>;
}

/** A call that has not ended for the page. */
export interface OpenCall {
  readonly optimistic: Optimistic;
  /** The version of the last reply before it was made. */
  readonly after: Version | undefined;
  isSent: boolean;
  reply?: { readonly version: Version | undefined; readonly at: number };
  /** Each ends when one view shows the call, or is no longer expected to. */
  readonly waits: Promise<void>[];
}

/** Lets the calls of one room wait for its view and its queries, including those that are first watched during a call. */
export class RoomViews {
  /** A watch keeps this object from being collected. */
  owner: object | undefined;

  readonly #watched = new Set<LiveView>();
  readonly #calls = new Set<OpenCall>();
  #lastReply: Version | undefined;

  /** Call it before the view opens its stream. */
  add(view: LiveView): void {
    if (this.#watched.has(view)) return;
    this.#watched.add(view);
    for (const call of this.#calls) {
      view.made(call);
      if (call.isSent) view.sent(call);
      if (call.reply) view.answered(call, performance.now() - call.reply.at);
    }
  }

  remove(view: LiveView): void {
    this.#watched.delete(view);
  }

  /** Makes a call with the function `send`, which takes a callback for each attempt. */
  async call(send: (onSend: () => void) => Promise<CallReply>, optimistic: Optimistic): Promise<unknown> {
    const call: OpenCall = { optimistic, after: this.#lastReply, isSent: false, waits: [] };
    this.#calls.add(call);
    this.#tell(view => view.made(call));
    const replied = send(() => {
      call.isSent = true;
      this.#tell(view => view.sent(call));
    });
    this.#tell(view => view.showChange(call));
    let reply: CallReply;
    try {
      reply = await replied;
    } catch (error) {
      this.#calls.delete(call);
      this.#tell(view => view.failed(call));
      throw error;
    }
    this.#lastReply = reply.version;
    call.reply = { version: reply.version, at: performance.now() };
    this.#tell(view => view.answered(call, 0));

    // A view that is added meanwhile extends the list.
    for (const wait of call.waits) await wait;
    this.#calls.delete(call);
    return reply.value;
  }

  /** A callback of the page can add a view, which has then been told already. */
  #tell(action: (view: LiveView) => void): void {
    [...this.#watched].forEach(action);
  }
}
