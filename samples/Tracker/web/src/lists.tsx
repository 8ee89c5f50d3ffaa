import { useView } from "clusteractors/react";
import { memo, useState } from "react";
import { statusNames } from "./client.ts";
import { Avatar, CardText, count, IssueLink, PagedList, pageSize, Problem, Time } from "./parts.tsx";
import type { Card, FindIssuesInput } from "./rooms.js";
import { track } from "./unsaved.tsx";
import type { PageProps } from "./WorkspacePage.tsx";

export function IssueList({ room, workspace, title, assignee }: PageProps & { title: string; assignee?: string }) {
  const [find, setFind] = useState<FindIssuesInput>({ text: "", assignee, limit: pageSize });
  const { view: found, error } = useView(room.query("FindIssues", { ...find, text: find.text.trim() }), { keepPrevious: true });

  const filter = (name: "project" | "status" | "assignee", label: string, options: string[][]) => (
    <select name={name} aria-label={label} onChange={event => setFind({ ...find, [name]: event.target.value || undefined, limit: pageSize })}>
      <option value="">{label}</option>
      {options.map(([value, text]) => <option key={value} value={value}>{text}</option>)}
    </select>
  );

  return <>
    <h1>{title} <small role="status">{found && count(found.total)}</small></h1>
    <search>
      <input
        type="search" name="search" placeholder="Search titles and notes" aria-label="Search" maxLength={200}
        value={find.text} onChange={event => setFind({ ...find, text: event.target.value, limit: pageSize })} />
      {filter("project", "Project", workspace.projects.map(({ key, name }) => [key, name]))}
      {filter("status", "Status", Object.entries(statusNames))}
      {!assignee && filter("assignee", "Assignee", workspace.members.map(user => [user, user]))}
    </search>
    <Problem error={error} />
    {found && (
      <PagedList
        className="rows" page={found} empty="No issues found." row={card => <IssueRow key={card.id} card={card} />}
        onLimit={limit => setFind({ ...find, limit })} />
    )}
  </>;
}

const IssueRow = memo(({ card }: { card: Card }) => (
  <li>
    <IssueLink issue={card.id}>
      <i className="dot" data-status={card.status} role="img" aria-label={statusNames[card.status]} title={statusNames[card.status]} />
      <CardText card={card} />
    </IssueLink>
  </li>
));

export function Inbox({ room }: PageProps) {
  const [limit, setLimit] = useState(pageSize);
  const { view: inbox, error } = useView(room.query("GetInbox", { limit }), { keepPrevious: true });
  return <>
    <h1>Inbox</h1>
    <Problem error={error} />
    {inbox && (
      <PagedList
        className="rows" page={inbox} empty="Assignments and comments on your issues appear here." onLimit={setLimit}
        row={({ issue, title, author, text, at }) => (
          <li key={issue}>
            <IssueLink issue={issue}>
              <Avatar user={author} />
              <span className="title"><b>{title}</b> <span className="hint">{author} {text}</span> <small>{issue} · <Time at={at} /></small></span>
            </IssueLink>
            <button className="quiet" onClick={() => track(`Dismiss ${issue}`, room.call("DismissNotice", { issue, at }))}>Dismiss</button>
          </li>
        )} />
    )}
  </>;
}
