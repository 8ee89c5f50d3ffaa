// Timers, and the delays between retries.

export type Timer = ReturnType<typeof setTimeout>;

// A retry waits for a random part of a window that doubles after each failure.
const minRetryWindow = 500;
export const maxRetryWindow = 5000;

export const delayAfter = (failures: number): number => Math.random() * Math.min(maxRetryWindow, minRetryWindow * 2 ** failures);

/** Lets Node.js exit before a timer fires. In a browser, a timer is a number. */
export function unref(timer: Timer): void {
  (timer as { unref?(): void }).unref?.();
}
