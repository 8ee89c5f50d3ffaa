import type { HubConnectionLike } from "./types.ts";

/** Returns a function that creates one value for each connection, on first use. */
export function perConnection<T>(create: (connection: HubConnectionLike) => T): (connection: HubConnectionLike) => T {
  const values = new WeakMap<HubConnectionLike, T>();
  return connection => {
    if (!values.has(connection)) values.set(connection, create(connection));
    return values.get(connection)!;
  };
}
