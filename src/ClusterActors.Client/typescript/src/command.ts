// Checks a command or a call, and hands it to the queue of its connection.
import { checkConnection } from "./callbacks.ts";
import { type PreparedCommand, queueOf } from "./command-queue.ts";
import { abortError, invalidArgument, unserializable } from "./errors.ts";
import { checkInputs, snapshotOf } from "./inputs.ts";
import type { CommandOptions, HubConnectionLike } from "./types.ts";

// A room remembers a key for 10 minutes by default, and for a day at most.
export const defaultCommandTimeout = 120000;
const maxCommandTimeout = 12 * 3600000;

/**
 * Invokes a hub method with a key after `args`, and repeats it with that key until it has a result. The hub method passes the key to
 * `CallOnceAsync`, so the command takes effect once. It waits for the connection. The commands of a connection are sent in order, and
 * repeated in order. It rejects with a `CommandError` as soon as it is refused, and after `timeout` if it has no result.
 * If the connection's user changes meanwhile, it rejects with the code `user-changed`.
 *
 * It gives up early after four attempts on which the hub throws or closes the connection. `MaximumParallelInvocationsPerClient`
 * above 1 can reorder commands. A guest who is named by the connection id is another user after each reconnect. Commands that
 * are given before the server has named the user can pass to the next connection's user.
 */
export async function command<TResult = any>(
  connection: HubConnectionLike, method: string, args: readonly unknown[] = [], options?: CommandOptions): Promise<TResult> {
  const prepared = prepareCommand(connection, method, args, options);
  return queueOf(connection).run(prepared) as Promise<TResult>;
}

/** Checks a command. A repeat must have the same arguments, also if the page changes its objects meanwhile, so it copies them. */
export function prepareCommand(connection: HubConnectionLike, method: string, args: readonly unknown[], options?: CommandOptions): PreparedCommand {
  const { timeout = defaultCommandTimeout, signal, confirmUnload } = options ?? {};
  try {
    checkCommand(connection, method, args, timeout);
  } catch (error) {
    throw invalidArgument(error as Error);
  }
  if (signal?.aborted) throw abortError(signal.reason, false);
  queueOf(connection).admit();
  try {
    checkInputs(args);
    return { method, args: args.map(snapshotOf), timeout, signal, confirmUnload };
  } catch (error) {
    throw unserializable(method, false, error);
  }
}

function checkCommand(connection: HubConnectionLike, method: unknown, args: unknown, timeout: unknown): void {
  checkConnection(connection);
  if (typeof method !== "string") throw new TypeError("The second argument must be the name of a hub method.");
  if (!Array.isArray(args)) throw new TypeError("The third argument must be an array with the arguments of the hub method, without the key.");
  if (typeof timeout !== "number" || !(timeout > 0 && timeout <= maxCommandTimeout))
    throw new RangeError(`The timeout is ${timeout}; it must be a number of milliseconds from 1 to ${maxCommandTimeout}.`);
}
