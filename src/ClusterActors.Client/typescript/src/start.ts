// Retries the first connection and each later one.
import { report } from "./callbacks.ts";
import { loginsOf } from "./logins.ts";
import { noteLoss, reportFailedReconnect } from "./losses.ts";
import { monitorOf } from "./monitor.ts";
import { isClosedByServer, isFinalClose, markDenial } from "./sentences.ts";
import { delayAfter } from "./timing.ts";
import type { HubConnectionLike } from "./types.ts";

interface RetryContext {
  readonly previousRetryCount: number;
  readonly elapsedMilliseconds: number;
  readonly retryReason: Error;
}

/** A policy for `withAutomaticReconnect` that never gives up. Each delay is random, and at most 5 seconds. */
export const retryForever: { nextRetryDelayInMilliseconds(retry: { readonly previousRetryCount: number }): number } = Object.freeze({
  nextRetryDelayInMilliseconds({ previousRetryCount, elapsedMilliseconds, retryReason }: RetryContext) {
    if (previousRetryCount === 0) noteLoss();
    else reportFailedReconnect(Date.now() - elapsedMilliseconds, retryReason);
    return delayAfter(previousRetryCount);
  },
});

/**
 * Calls `start()` until it succeeds, with the delays of `retryForever`. Each failure goes to `onError`, or else to the console.
 * Rejects before the next attempt if `signal` is aborted. If the negotiation gets the status 401 or 403, it rejects with an error
 * that has this `statusCode`. After the start, `onError` also receives the errors with which the server refuses or closes the connection.
 * A hub that refuses the client ends the attempts, and the status is then `refused`. Calling `stop()` between two attempts does not end them.
 */
export async function startWithRetry(connection: HubConnectionLike, options: { onError?: (error: Error) => void; signal?: AbortSignal } = {}): Promise<void> {
  const { onError, signal } = options;
  const monitor = monitorOf(connection);
  for (let failures = 0; connection.state !== "Connected"; failures++) {
    signal?.throwIfAborted();
    try {
      if (connection.state === "Disconnected") {
        await connection.start();
        break;
      }
    } catch (error) {
      if (isFinalClose(error)) {
        monitor.onError = onError;
        monitor.closed(isClosedByServer(error) ? error as Error : undefined);
        return;
      }
      monitor.attemptFailed(error);
      if (markDenial(error)) throw error;
      if (!signal?.aborted) report(onError, "start", error);
    }
    await new Promise(resolve => setTimeout(resolve, delayAfter(failures)));
  }
  monitor.onError = onError;

  // The first command then knows its user, even if the connection is dead by that time.
  loginsOf(connection).current();
}
