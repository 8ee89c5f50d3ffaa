import { createContext, use, useEffect, useRef, useState, type ComponentProps, type CSSProperties, type ReactNode, type SubmitEvent } from "react";

// A user's identifier has the form ann@acme.
export const nameOf = (user: string) => user.slice(0, user.indexOf("@"));
export const tenantOf = (user: string) => user.slice(user.indexOf("@") + 1);

export const nameInput = { pattern: "[A-Za-z0-9]+", title: "Letters and digits", maxLength: 20, autoCapitalize: "none" };

const Report = createContext<(error: Error) => void>(console.error);

/** Returns a function that shows why a call has failed. */
export const useReport = () => use(Report);

export function Problems({ children }: { children: ReactNode }) {
  const [problem, setProblem] = useState<Error>();
  const toast = useRef<HTMLParagraphElement>(null);
  useEffect(() => {
    if (!problem) return;

    // A popover also appears above an open dialog.
    const element = toast.current!;
    element.showPopover();
    const timer = setTimeout(() => element.hidePopover(), 8000);
    return () => {
      clearTimeout(timer);
      element.hidePopover();
    };
  }, [problem]);
  return <Report value={setProblem}>{children}<p ref={toast} className="toast" role="alert" popover="manual">{problem?.message}</p></Report>;
}

type TextFormProps = Omit<ComponentProps<"input">, "onSubmit"> & { label: string; action: string; onSubmit(text: string): Promise<unknown> };

/** A form with one line of text. It empties immediately, and gets its text back if the call fails. */
export function TextForm({ label, action, onSubmit, ...input }: TextFormProps) {
  const [text, setText] = useState("");
  const report = useReport();

  function submit(event: SubmitEvent) {
    event.preventDefault();
    setText("");
    onSubmit(text.trim()).catch(error => {
      setText(typed => typed || text);
      report(error);
    });
  }

  return (
    <form className="text-form" onSubmit={submit}>
      <input {...input} placeholder={label} aria-label={label} autoComplete="off" value={text} onChange={event => setText(event.target.value)} />
      <button disabled={!text.trim()}>{action}</button>
    </form>
  );
}

export function Dialog({ title, onClose, children }: { title: string; onClose(): void; children: ReactNode }) {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current!.showModal(), []);
  return (
    <dialog ref={dialog} aria-label={title} onClose={onClose}>
      <h2>{title}</h2>
      {children}
      <button className="quiet close" aria-label="Close" onClick={() => dialog.current!.close()}>×</button>
    </dialog>
  );
}

export function Avatar({ user, isOnline }: { user: string; isOnline?: boolean }) {
  const hue = 150 + [...user].reduce((sum, letter) => (sum * 37 + letter.charCodeAt(0)) % 251, 0);
  const label = isOnline ? `${nameOf(user)}, online` : nameOf(user);
  return (
    <span className="avatar" role="img" aria-label={label} title={label} data-online={isOnline} style={{ "--hue": hue } as CSSProperties}>
      {user[0]}
    </span>
  );
}

export const Logo = () => (
  <svg className="logo" viewBox="0 0 24 24" aria-hidden>
    <rect width="24" height="24" rx="6" fill="currentColor" />
    <path d="M7 7v10M12 7v5M17 7v8" stroke="white" strokeWidth="3" strokeLinecap="round" />
  </svg>
);
