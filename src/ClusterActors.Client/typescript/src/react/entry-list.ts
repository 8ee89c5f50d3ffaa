import type { HistoryEntry } from "../types.ts";
import { none } from "./stream-store.ts";

/** The entries that a component shows, oldest first. */
export class EntryList<TEntry> {
  entries: readonly HistoryEntry<TEntry>[] = none;

  /** The lowest number that has been shown, and the promise of the entries before it. */
  oldest: number | undefined;
  loading: Promise<void> | undefined;

  #hasBegun = false;
  #isComplete = false;

  // The page that is loading may have been read before these edits.
  readonly #edits = new Map<number, HistoryEntry<TEntry> | undefined>();

  /** If the newest entries are all erased, only an edit shows that the history has any. */
  get hasOlder(): boolean {
    return this.#hasBegun && !this.#isComplete && this.oldest !== 1;
  }

  append(entry: HistoryEntry<TEntry>): void {
    if (entry.number <= (this.entries.at(-1)?.number ?? 0)) return;
    this.#hasBegun = true;
    this.oldest ??= entry.number;
    this.entries = [...this.entries, entry];
  }

  /** An erasure has no replacement. */
  edit(number: number, replacement: HistoryEntry<TEntry> | undefined): void {
    this.#hasBegun = true;
    if (this.loading) this.#edits.set(number, replacement);
    const index = this.entries.findLastIndex(entry => entry.number === number);
    if (index >= 0) this.entries = this.entries.flatMap((entry, at) => at === index ? replacement ?? [] : entry);
  }

  prepend(page: readonly HistoryEntry<TEntry>[], isLast: boolean): void {
    const older = page.filter(({ number }) => number < (this.oldest ?? Infinity));
    this.oldest = older[0]?.number ?? this.oldest;
    this.#isComplete = isLast;
    this.entries = [...older.flatMap(entry => this.#edits.has(entry.number) ? this.#edits.get(entry.number) ?? [] : entry), ...this.entries];
  }

  endLoading(): void {
    this.loading = undefined;
    this.#edits.clear();
  }
}
