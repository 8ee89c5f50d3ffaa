import { type Condition, reconnecting } from "./condition.ts";
import type { Timer } from "./timing.ts";
import type { HubConnectionLike } from "./types.ts";

const timeoutMargin = 1000;

/** Follows the browser's `offline` and `online` while a connection is open, because SignalR notices a lost network only by its server timeout. */
export class Network {
  /** The condition of the connection while the browser is offline. */
  outage: Condition | undefined;

  readonly #connection: HubConnectionLike;
  readonly #onChange: () => void;
  #isFollowing = false;
  #timer: Timer | undefined;

  constructor(connection: HubConnectionLike, onChange: () => void) {
    this.#connection = connection;
    this.#onChange = onChange;
  }

  follow(isConnected: boolean): void {
    if (isConnected === this.#isFollowing) return;
    this.#isFollowing = isConnected;
    for (const type of ["offline", "online"]) {
      if (isConnected) globalThis.addEventListener?.(type, this.#listener);
      else globalThis.removeEventListener?.(type, this.#listener);
    }
    this.#set(undefined);
  }

  readonly #listener = ({ type }: Event): void => {
    if (type === "online") return this.#set(undefined);
    this.#set(reconnecting(new Error("The browser is offline.")));

    // The browser can be wrong, as for a server on the same machine. A connection that outlives its server timeout works.
    this.#timer = setTimeout(() => this.#set(undefined), (this.#connection.serverTimeoutInMilliseconds ?? 0) + timeoutMargin);
  };

  #set(outage: Condition | undefined): void {
    clearTimeout(this.#timer);
    if (outage === this.outage) return;
    this.outage = outage;
    this.#onChange();
  }
}
