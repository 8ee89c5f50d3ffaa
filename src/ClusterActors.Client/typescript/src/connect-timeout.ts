// Time limits for each step of an attempt to connect.
import type { Timer } from "./timing.ts";

// The time to open a transport doubles after each timeout, so that a slow network connects too.
const minOpenTimeout = 5000, maxOpenTimeout = 40000;

// This leaves a proxy the time to try a second instance.
const requestTimeout = 10000;

/** A WebSocket or an EventSource. */
interface Transport {
  readonly readyState: number;
  onerror?: ((event: Event) => unknown) | null;
  addEventListener(type: string, listener: () => void): void;
  close(): void;
}

type TransportClass = new (...args: any[]) => Transport;
type TokenFactory = () => string | Promise<string>;

interface UrlOptions {
  timeout?: number;
  accessTokenFactory?: TokenFactory;
  WebSocket?: TransportClass;
  EventSource?: TransportClass;
}

declare const process: { release?: { name: string } } | undefined;

/**
 * Adds time limits to the options of `withUrl`, so that an attempt to connect does not wait at a frozen server. A request gets 10 seconds.
 * So does `accessTokenFactory`, and the option `timeout` changes both. A transport gets 5 seconds to open, and twice as long after each timeout.
 * In Node.js, pass `{ WebSocket: require("ws") }`.
 */
export function withConnectTimeout<TOptions extends object = {}>(options: TOptions = {} as TOptions): TOptions & { timeout: number } {
  if (typeof options !== "object" || options === null) throw new TypeError("The argument must be an object with the options of withUrl.");
  const given: UrlOptions = options;

  // In Node.js, SignalR loads packages whose classes can send headers. The built-in ones must not take their place.
  const builtIn: UrlOptions = typeof process !== "undefined" && process.release?.name === "node" ? {} : globalThis;
  return {
    timeout: requestTimeout,
    ...options,
    accessTokenFactory: limitToken(given.accessTokenFactory, given.timeout || requestTimeout),
    WebSocket: limitOpening(given.WebSocket ?? builtIn.WebSocket, socket => socket.close()),
    EventSource: limitOpening(given.EventSource ?? builtIn.EventSource, source => {
      source.close();
      source.onerror?.(new Event("error"));
    }),
  };
}

/** SignalR waits for a token without a limit, and a request for one can hang in the same outage as the connection. */
function limitToken(getToken: TokenFactory | undefined, timeout: number): TokenFactory | undefined {
  return getToken && (async () => {
    let timer: Timer | undefined;
    const expiry = new Promise<never>((_, reject) => {
      timer = setTimeout(() => reject(new Error(`accessTokenFactory has not returned a token within ${timeout / 1000} s.`)), timeout);
    });
    try {
      return await Promise.race([getToken(), expiry]);
    } finally {
      clearTimeout(timer);
    }
  });
}

function limitOpening(Base: TransportClass | undefined, abort: (transport: Transport) => void): TransportClass | undefined {
  let timeout = minOpenTimeout;
  return Base && class extends Base {
    constructor(...args: any[]) {
      super(...args);
      const timer = setTimeout(() => {
        // Version 7 of the package ws removes the listeners below when SignalR sets its own.
        const hasOpened = this.readyState > 0;
        timeout = hasOpened ? minOpenTimeout : Math.min(2 * timeout, maxOpenTimeout);
        if (!hasOpened) abort(this);
      }, timeout);
      this.addEventListener("error", () => clearTimeout(timer));
      this.addEventListener("open", () => {
        clearTimeout(timer);
        timeout = minOpenTimeout;
      });
    }
  };
}
