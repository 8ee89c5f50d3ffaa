import { useView } from "clusteractors/react";
import { useState } from "react";
import { assignIssue, moveIssue, statusNames } from "./client.ts";
import { AddForm, DangerButton, EditForm } from "./forms.tsx";
import { Avatar, Dialog, PagedList, pageSize, Problem, Time } from "./parts.tsx";
import type { Status } from "./rooms.js";
import { linkTo, useRoute } from "./route.ts";
import { LeftoverDraft, track } from "./unsaved.tsx";
import type { PageProps } from "./WorkspacePage.tsx";

export function IssueDialog({ room, workspace, id }: PageProps & { id: string }) {
  const route = useRoute();
  const [limit, setLimit] = useState(pageSize);
  const { view, error } = useView(room.query("GetIssue", { id, limit }), { keepPrevious: true });
  const issue = view?.issue;
  const keyOf = (field: string) => `${route.workspace}/${id}/${field}`;
  const close = () => location.replace(linkTo({ ...route, issue: undefined }));

  function remove() {
    close();
    track(`Delete ${id}`, room.call("DeleteIssue", { id }));
  }

  return (
    <Dialog className="issue" title={id} onClose={close}>
      <Problem error={error} />
      {view && !issue && <>
        <p className="hint">This issue has been deleted.</p>
        {["title", "notes", "comment"].map(field => <LeftoverDraft key={field} draftKey={keyOf(field)} />)}
      </>}
      {issue && <>
        <EditForm
          draftKey={keyOf("title")} name="title" label="Title" maxLength={200} isOneLine
          saved={issue.title} onSave={(title, was) => room.call("SetTitle", { id, title, was })} />
        <div className="fields">
          <label>
            Status
            <select name="status" value={issue.status} onChange={event => track(`Move ${id}`, moveIssue(room, { id, status: event.target.value as Status }))}>
              {Object.entries(statusNames).map(([status, name]) => <option key={status} value={status}>{name}</option>)}
            </select>
          </label>
          <label>
            Assignee
            <select name="assignee" value={issue.assignee ?? ""} onChange={event => track(`Assign ${id}`, assignIssue(room, id, event.target.value || null))}>
              <option value="">Nobody</option>
              {[...new Set(workspace.members.concat(issue.assignee ?? []))].map(user => <option key={user}>{user}</option>)}
            </select>
          </label>
        </div>
        <EditForm
          draftKey={keyOf("notes")} name="notes" label="Notes" maxLength={4000}
          saved={issue.notes} onSave={(notes, was) => room.call("SetNotes", { id, notes, was })} />
        <h3>Comments</h3>
        <AddForm
          draftKey={keyOf("comment")} name="comment" label="Comment" action="Send" maxLength={1000}
          onAdd={text => room.call("AddComment", { id, text })} />
        <PagedList
          className="comments" page={view.comments} onLimit={setLimit}
          row={({ number, author, text, at }) => (
            <li key={number}><Avatar user={author} /><span><b>{author}</b> <Time at={at} /></span><p tabIndex={-1}>{text}</p></li>
          )} />
        <footer><DangerButton label="Delete issue" question={`Delete “${issue.title}” with its comments?`} onConfirm={remove} /></footer>
      </>}
    </Dialog>
  );
}
