// Drawing may take about half of the thread's time. In the other half, the patches that have arrived are applied without being drawn.
const minPause = 10, maxPause = 250;

/** Draws each change at once, unless drawing has been slow. Then it pauses, and draws only the newest. */
class Painter {
  readonly #due = new Set<() => void>();
  #debt = 0;
  #idleSince = 0;
  #isPausing = false;

  request(draw: () => void): void {
    this.#due.add(draw);
    if (!this.#isPausing) this.#drawAll();
  }

  #drawAll(): void {
    const startedAt = performance.now();
    const draws = [...this.#due];
    this.#due.clear();
    for (const draw of draws) draw();
    const endedAt = performance.now();
    this.#debt = Math.min(maxPause, Math.max(0, this.#debt - (startedAt - this.#idleSince)) + endedAt - startedAt);
    this.#idleSince = endedAt;
    this.#isPausing = this.#debt >= minPause;
    if (this.#isPausing) setTimeout(() => this.#drawAll(), this.#debt);
  }
}

export const painter = new Painter();
