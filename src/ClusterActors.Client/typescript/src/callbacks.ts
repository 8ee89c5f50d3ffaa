// Checks the page's callbacks and calls them, so that their failures cannot break the client.
import type { HubConnectionLike, LiveError } from "./types.ts";

export type OnError = ((error: LiveError) => unknown) | undefined;

export const isThenable = (value: unknown): value is PromiseLike<unknown> => typeof (value as PromiseLike<unknown> | undefined)?.then === "function";

/** Calls back and reports a failure. If that is asynchronous, it returns a promise that never rejects. */
export function guard(onError: OnError, name: string, callback: () => unknown): Promise<unknown> | undefined {
  try {
    const result = callback();
    return isThenable(result) ? Promise.resolve(result).catch(error => report(onError, name, error)) : undefined;
  } catch (error) {
    return report(onError, name, error);
  }
}

/** Passes an error to the page's callback, or else to the console. */
export function report(onError: OnError, name: string, error: unknown): Promise<unknown> | undefined {
  if (onError) return guard(undefined, name, () => onError(error as LiveError));
  console.error(`ClusterActors: ${name} failed.`, error);
  return undefined;
}

export function checked<T>(callback: T): T {
  if (typeof callback !== "function") throw new TypeError("The first argument must be a function.");
  return callback;
}

export function checkConnection(connection: HubConnectionLike): void {
  if (typeof connection?.stream !== "function") throw new TypeError("The first argument must be a HubConnection of @microsoft/signalr.");
}

export function checkStreamArguments(connection: HubConnectionLike, args: unknown, callback: unknown): void {
  checkConnection(connection);
  if (!Array.isArray(args)) throw new TypeError("The third argument must be an array with the arguments of the hub method.");
  if (typeof callback !== "function") throw new TypeError("The fourth argument must be a function.");
}
