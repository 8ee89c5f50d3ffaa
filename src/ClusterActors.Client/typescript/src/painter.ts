// Drawing may take about half of the thread's time. In the other half, the patches that have arrived are applied without being drawn.
const minPause = 10, maxPause = 250;

/** Draws each change at once, unless drawing has been slow. Then it pauses, and draws only the newest. */
class Painter {
  readonly #isForStores: boolean;
  readonly #due = new Set<() => void>();
  #debt = 0;
  #idleSince = 0;
  #isPausing = false;

  constructor({ isForStores }: { isForStores: boolean }) {
    this.#isForStores = isForStores;
  }

  request(draw: () => void): void {
    this.#due.add(draw);
    if (!this.#isPausing) this.#drawAll();
  }

  #drawAll(): void {
    this.#isPausing = this.#isForStores && this.#due.size > 0;
    if (this.#due.size === 0) return;
    const startedAt = performance.now();
    const draws = [...this.#due];
    this.#due.clear();
    for (const draw of draws) draw();
    if (this.#isForStores) queueMicrotask(() => this.#pause(startedAt));
    else this.#pause(startedAt);
  }

  #pause(startedAt: number): void {
    const endedAt = performance.now();
    this.#debt = Math.min(maxPause, Math.max(0, this.#debt - (startedAt - this.#idleSince)) + endedAt - startedAt);
    this.#idleSince = endedAt;
    this.#isPausing = this.#debt >= minPause || this.#isForStores;
    if (this.#debt >= minPause) setTimeout(() => this.#drawAll(), this.#debt);
    else if (this.#isForStores) queueTask(() => this.#drawAll());
  }
}

/** A timer is the last choice, because a hidden tab delays it for up to a minute. */
function queueTask(task: () => void): void {
  const { setImmediate } = globalThis as { setImmediate?: (task: () => void) => void };
  if (setImmediate) return setImmediate(task);
  if (typeof MessageChannel === "undefined") return void setTimeout(task);
  const { port1, port2 } = new MessageChannel();
  port1.onmessage = () => {
    port1.close();
    task();
  };
  port2.postMessage(undefined);
}

/** For callbacks, which have drawn when they return. */
export const painter = new Painter({ isForStores: false });

/**
 * For the listeners of stores. A framework renders in a microtask after its listener, so the time counts until that has ended.
 * It then gets a task for its other work. React takes 50 renders without one for an endless loop, and throws.
 */
export const storePainter = new Painter({ isForStores: true });
