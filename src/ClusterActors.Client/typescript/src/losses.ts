// SignalR shows a failed reconnect only to the retry policy, and does not name the connection. The time of the loss identifies it.
// Connections that were lost in the same millisecond all get the failure, until they are connected.

interface Loser {
  attemptFailed(error: unknown): void;
}

const maxClockGap = 100;
const lossTimes = new Map<Loser, number>();
let lastLossAt: number | undefined;

/** The retry policy calls this at a loss, just before SignalR tells the connection's monitor. */
export function noteLoss(): void {
  lastLossAt = Date.now();
}

export function claimLoss(monitor: Loser): void {
  if (lastLossAt !== undefined) lossTimes.set(monitor, lastLossAt);
  lastLossAt = undefined;
}

export function endLoss(monitor: Loser): void {
  lossTimes.delete(monitor);
}

export function reportFailedReconnect(lostAt: number, error: unknown): void {
  const gaps = [...lossTimes].map(([monitor, time]) => ({ monitor, gap: Math.abs(time - lostAt) }));
  const smallest = gaps.reduce((least, { gap }) => Math.min(least, gap), maxClockGap);
  for (const { monitor, gap } of gaps) {
    if (gap <= smallest + 1) monitor.attemptFailed(error);
  }
}
