// What the server does not have yet. It is kept outside the components, so that it outlasts a dialog or a change of the page.
import type { CommandError } from "clusteractors";
import { useSyncExternalStore } from "react";

type Change = { key: number; label: string; failure?: string };

/** Typed text, and the saved text from which the user has started. */
type Draft = { text: string; base: string };

let changes: Change[] = [], lastKey = 0;
let drafts: Record<string, Draft | undefined> = {};

const events = new EventTarget();
const notify = () => events.dispatchEvent(new Event("change"));

function subscribe(listener: () => void) {
  events.addEventListener("change", listener);
  return () => events.removeEventListener("change", listener);
}

function setChange(key: number, change?: Omit<Change, "key">) {
  changes = changes.filter(other => other.key !== key).concat(change ? { key, ...change } : []);
  notify();
}

/** Lists a call until it has succeeded. A failure stays in the list until the user dismisses it. Resolves with whether it is saved. */
export async function track(label: string, call: Promise<unknown>) {
  const key = ++lastKey;
  setChange(key, { label });
  try {
    await call;
    setChange(key);
    return true;
  } catch (error) {
    const { message, mayHaveHappened } = error as CommandError;
    setChange(key, { label, failure: `${mayHaveHappened ? "Check whether this was saved." : "Not saved."} ${message}` });
    return false;
  }
}

export function Changes() {
  return (
    <ul className="changes" aria-live="polite">
      {useSyncExternalStore(subscribe, () => changes).map(({ key, label, failure }) => (
        <li key={key} className={failure ? "failed" : "waiting"}>
          <p><b>{failure ?? "Saving…"}</b> {label}</p>
          {failure && <button className="quiet" onClick={() => setChange(key)}>Dismiss</button>}
        </li>
      ))}
    </ul>
  );
}

export function useDraft(key: string) {
  function update(change: (draft?: Draft) => Draft | undefined) {
    drafts = { ...drafts, [key]: change(drafts[key]) };
    notify();
  }
  return [useSyncExternalStore(subscribe, () => drafts[key]), update] as const;
}

/** Shows the typed text of a field that no longer exists, so that the user can copy it. */
export function LeftoverDraft({ draftKey }: { draftKey: string }) {
  const [draft] = useDraft(draftKey);
  return draft?.text && <blockquote><b>You have typed:</b> {draft.text}</blockquote>;
}
