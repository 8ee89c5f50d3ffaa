// Pure state: this module has no timers, no I/O and no imports.

/** A call is `waiting` for its turn, `sent`, or `delaying` after a failed attempt. */
export type CallPhase = "waiting" | "sent" | "delaying";

/**
 * Decides which call to a room may be sent. The hub runs a call that follows another only if that has had an outcome.
 * So calls take effect in their order, although several are in flight.
 */
export class CallOrder<TCall extends { readonly phase: CallPhase }> {
  /** The calls without an outcome, oldest first. */
  readonly calls = new Set<TCall>();

  #lastSent: TCall | undefined;

  /** Returns the call that may be sent now, and the one that it follows. */
  next(): { call: TCall; previous: TCall | undefined } | undefined {
    let previous: TCall | undefined;
    for (const call of this.calls) {
      if (call.phase === "waiting") return !previous || previous === this.#lastSent ? { call, previous } : undefined;
      if (call.phase !== "sent") return undefined;
      previous = call;
    }
    return undefined;
  }

  sent(call: TCall): void {
    this.#lastSent = call;
  }
}
