// A sliding cookie is renewed only by an HTTP request in the second half of its lifetime, and the calls on a WebSocket are none.
//
// The page cannot read that lifetime. But the hub closes a connection when its login expires, so the lifetime is longer than the connection's age.
// A request after each quarter of that age is therefore in time, and a busy page makes only about 25 in its first hour.
import type { ConnectOptions } from "./types.ts";
import { renewalUrl } from "./wire.ts";

const minInterval = 5000;

/** Returns a function for each call of the page, which takes the time at which the connection began. A page without cookies needs none. */
export function createCookieRenewal(hubUrl: () => string, options: ConnectOptions): ((connectedAt: number) => void) | undefined {
  if (!globalThis.location || options.accessTokenFactory) return undefined;
  const request: RequestInit = {
    method: "POST",
    credentials: options.withCredentials === false ? "same-origin" : "include",

    // A hub of another origin needs no CORS policy for a client that skips the negotiation.
    ...options.skipNegotiation ? { mode: "no-cors" } : { redirect: "manual", headers: options.headers as HeadersInit },
  };
  let renewedAt = 0;
  return connectedAt => {
    const now = Date.now();
    if (now - Math.max(renewedAt, connectedAt) < Math.max(minInterval, (now - connectedAt) / 4)) return;
    renewedAt = now;

    // The connection itself reports an outage or a denial.
    fetch(renewalUrl(hubUrl()), request).catch(() => {});
  };
}
