import { useState, type ComponentProps, type SubmitEvent } from "react";
import { Dialog } from "./parts.tsx";
import { track, useDraft } from "./unsaved.tsx";

type AddFormProps = ComponentProps<"input"> & { draftKey: string; label: string; action?: string; onAdd(text: string): Promise<unknown> };

/** One line of text. It empties immediately for the next one, and gets its text back if the call fails. */
export function AddForm({ draftKey, label, action = "Add", onAdd, ...input }: AddFormProps) {
  const [draft, update] = useDraft(draftKey);

  async function submit(event: SubmitEvent) {
    event.preventDefault();
    const text = draft?.text.trim();
    if (!text) return;
    update(() => undefined);
    if (!await track(`${label}: ${text}`, onAdd(text))) update(newer => newer?.text ? newer : draft);
  }

  return (
    <form className="add" onSubmit={submit}>
      <input
        {...input} placeholder={label} aria-label={label} autoComplete="off"
        value={draft?.text ?? ""} onChange={event => update(() => ({ text: event.target.value, base: "" }))} />
      <button>{action}</button>
    </form>
  );
}

type EditFormProps = {
  draftKey: string; name: string; label: string; saved: string; maxLength: number; isOneLine?: boolean;
  onSave(text: string, was: string): Promise<unknown>;
};

/** Follows the saved text until the user types. If another member saves meanwhile, it shows both texts. */
export function EditForm({ draftKey, label, saved, isOneLine, onSave, ...textarea }: EditFormProps) {
  const [draft, update] = useDraft(draftKey);
  const [isWaiting, setIsWaiting] = useState(false);
  const isChanged = draft !== undefined && draft.text !== saved;
  const hasConflict = isChanged && draft.base !== saved && !isWaiting;

  function type(typed: string) {
    const text = isOneLine ? typed.replaceAll("\n", " ") : typed;
    update(old => text === saved && !isWaiting ? undefined : { text, base: old?.base ?? saved });
  }

  async function submit(event: SubmitEvent) {
    event.preventDefault();
    if (!isChanged || isWaiting) return;
    const { text } = draft;
    setIsWaiting(true);
    if (await track(`${label}: ${text}`, onSave(text, saved))) update(newer => newer && newer.text !== text ? { ...newer, base: text } : undefined);
    setIsWaiting(false);
  }

  return (
    <form className="edit" onSubmit={submit}>
      <textarea
        {...textarea} placeholder={label} aria-label={label} required={isOneLine} value={draft?.text ?? saved} onChange={event => type(event.target.value)}
        onKeyDown={event => {
          if (!isOneLine || event.key !== "Enter" || event.nativeEvent.isComposing) return;
          event.preventDefault();
          event.currentTarget.form!.requestSubmit();
        }} />
      {hasConflict && <blockquote role="alert"><b>Another member has saved meanwhile:</b> {saved}</blockquote>}
      {isChanged && (
        <footer>
          <button aria-disabled={isWaiting}>{isWaiting ? "Saving…" : hasConflict ? "Replace with mine" : "Save"}</button>
          {!isWaiting && <button type="button" className="quiet" onClick={() => update(() => undefined)}>Discard</button>}
        </footer>
      )}
    </form>
  );
}

/** Asks first. Its dialog closes with the click and not with the reply, which could arrive when the user has opened the next one. */
export function DangerButton({ label, question, onConfirm }: { label: string; question: string; onConfirm(): void }) {
  const [isAsking, setIsAsking] = useState(false);
  return <>
    <button className="quiet danger" onClick={() => setIsAsking(true)}>{label}</button>
    {isAsking && (
      <Dialog className="confirm" title={label} onClose={() => setIsAsking(false)}>
        <p>{question}</p>
        <footer>
          <button className="quiet" onClick={() => setIsAsking(false)}>Cancel</button>
          <button className="danger" onClick={() => { setIsAsking(false); onConfirm(); }}>{label}</button>
        </footer>
      </Dialog>
    )}
  </>;
}
