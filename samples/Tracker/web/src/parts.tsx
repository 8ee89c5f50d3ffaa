import { useLayoutEffect, useRef, type ComponentProps, type CSSProperties, type ReactNode } from "react";
import { rememberFocus } from "./focus.ts";
import type { Card } from "./rooms.js";
import { linkTo, useRoute } from "./route.ts";
import { Changes } from "./unsaved.tsx";

export const pageSize = 50;
const maxLimit = 1000;

type PagedListProps<T> = ComponentProps<"ol"> & {
  page: { items: readonly T[]; total: number }; empty?: string; row(item: T): ReactNode; onLimit(limit: number): void;
};

/** A list that grows at its end. With `keepPrevious`, its rows stay in place while the longer result loads. */
export function PagedList<T>({ page: { items, total }, empty, row, onLimit, ...attributes }: PagedListProps<T>) {
  const list = useRef<HTMLOListElement>(null);

  function showMore() {
    // The button moves away, so the keyboard continues from the last row.
    list.current!.lastElementChild?.querySelector<HTMLElement>("a, [tabindex]")?.focus({ preventScroll: true });
    onLimit(Math.min(items.length + pageSize, maxLimit));
  }

  return <>
    <ol ref={list} {...attributes}>{items.map(row)}</ol>
    {total === 0 && empty && <p className="hint empty">{empty}</p>}
    {items.length < total && (items.length < maxLimit
      ? <button className="quiet more" onClick={showMore}>Show more</button>
      : <p className="hint empty">These are the first {count(maxLimit)} of {count(total)}.</p>)}
  </>;
}

export function Dialog({ title, className, onClose, children }: { title: string; className: string; onClose(): void; children: ReactNode }) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const element = dialog.current!;
    const restoreFocus = rememberFocus();
    element.showModal();
    return () => {
      element.close();
      queueMicrotask(restoreFocus);
    };
  }, []);

  return (
    <dialog ref={dialog} className={className} aria-label={title} onCancel={event => event.target === dialog.current && onClose()}>
      <header><h2>{title}</h2><button className="quiet close" aria-label="Close" onClick={onClose}><Icon name="close" /></button></header>
      {children}
      <Changes />
    </dialog>
  );
}

/** Opens an issue above the current page. */
export function IssueLink({ issue, children }: { issue: string; children: ReactNode }) {
  return <a id={`open-${issue}`} href={linkTo({ ...useRoute(), issue })} draggable={false}>{children}</a>;
}

export const CardText = ({ card }: { card: Card }) => <>
  <span className="title">{card.title}</span>
  <small className="id">{card.id}</small>
  {card.comments > 0 && <small className="count" aria-label={`Comments: ${card.comments}`}><Icon name="comment" /> {card.comments}</small>}
  {card.assignee && <Avatar user={card.assignee} />}
</>;

export const Problem = ({ error }: { error?: Error }) => error && <p className="problem" role="alert">{error.message}</p>;

export function Avatar({ user, isOnline }: { user: string; isOnline?: boolean }) {
  const hue = 150 + [...user].reduce((sum, letter) => (sum * 37 + letter.charCodeAt(0)) % 251, 0);
  const label = isOnline ? `${user}, online` : user;
  return (
    <span className="avatar" role="img" aria-label={label} title={label} data-online={isOnline} style={{ "--hue": hue } as CSSProperties}>{user[0]}</span>
  );
}

const timeFormat = new Intl.DateTimeFormat(undefined, { month: "short", day: "numeric", hour: "numeric", minute: "2-digit" });

export const Time = ({ at }: { at: string }) => <time dateTime={at}>{timeFormat.format(new Date(at))}</time>;

export const count = (number: number) => number.toLocaleString();

const icons = {
  board: "M4 4h4v16H4zM10 4h4v9h-4zM16 4h4v13h-4z",
  issues: "M4 11a7 7 0 1 0 14 0a7 7 0 1 0-14 0M16 16l4.5 4.5",
  mine: "M8 8a4 4 0 1 0 8 0a4 4 0 1 0-8 0M5 20c1-6 13-6 14 0",
  inbox: "M4 13l2-8h12l2 8v6H4zM4 13h5l1 2h4l1-2h5",
  settings: "M4 7h16M4 17h16M9 4v6M15 14v6",
  comment: "M4 5h16v11H10l-4 4v-4H4z",
  close: "M6 6l12 12M18 6L6 18",
  logo: "M6 12.5l4 4l8-9",
};

export const Icon = ({ name }: { name: keyof typeof icons }) => <svg className={`icon-${name}`} viewBox="0 0 24 24" aria-hidden><path d={icons[name]} /></svg>;
