import { usePresence, useView } from "clusteractors/react";
import { Board } from "./Board.tsx";
import { rooms, type WorkspaceRoom } from "./client.ts";
import { IssueDialog } from "./IssueDialog.tsx";
import { Inbox, IssueList } from "./lists.tsx";
import { Avatar, count, Icon } from "./parts.tsx";
import type { Import, Workspace } from "./rooms.js";
import { linkTo, useRoute } from "./route.ts";
import { Settings } from "./Settings.tsx";

export type PageProps = { room: WorkspaceRoom; workspace: Workspace; me: string };

const pages = [["board", "Board"], ["issues", "Search"], ["mine", "My issues"], ["inbox", "Inbox"], ["settings", "Settings"]] as const;

export function WorkspacePage({ id, me }: { id: string; me: string }) {
  const room = rooms.get("workspace", id);
  const { view: workspace, error } = useView(room);
  if (workspace) return <OpenWorkspace room={room} workspace={workspace} me={me} />;
  if (!error) return <p className="hint loading">Loading the workspace…</p>;
  return (
    <main className="panel refusal" tabIndex={-1}>
      <h1>You cannot open this workspace</h1>
      <p className="hint">{error.code === "forbidden" ? "You are not a member, or it has been deleted." : error.message}</p>
      <a href="#">Back to your workspaces</a>
    </main>
  );
}

function OpenWorkspace(props: PageProps) {
  const { room, workspace, me } = props;
  const route = useRoute();
  const { page = "board", issue } = route;
  const project = workspace.projects.find(({ key }) => key === route.project) ?? workspace.projects[0]!;
  const online = usePresence(room);
  const { view: inbox } = useView(room.query("GetInbox", { limit: 1 }));

  return (
    <div className="workspace">
      <header>
        <b>{workspace.name}</b>
        <span className="online">{online.slice(0, 4).map(user => <Avatar key={user} user={user} isOnline />)}</span>
      </header>
      <nav>
        {pages.map(([name, label]) => (
          <a key={name} href={linkTo({ ...route, page: name })} aria-current={name === page && "page"}>
            <Icon name={name} /> {label} {name === "inbox" && !!inbox?.total && <b className="badge">{count(inbox.total)}</b>}
          </a>
        ))}
      </nav>
      {workspace.import && <ImportProgress {...workspace.import} />}
      <main key={page} className={page} tabIndex={-1}>
        {page === "board" && <Board key={project.key} {...props} project={project.key} />}
        {page === "issues" && <IssueList {...props} title="All issues" />}
        {page === "mine" && <IssueList {...props} title="Assigned to me" assignee={me} />}
        {page === "inbox" && <Inbox {...props} />}
        {page === "settings" && <Settings {...props} online={online} />}
      </main>
      {issue && <IssueDialog key={issue} {...props} id={issue} />}
    </div>
  );
}

const ImportProgress = ({ done, total, hasFailed }: Import) => (
  <label className="import">
    {hasFailed ? "The import has failed after" : "Imported"} {count(done)} of {count(total)} issues <progress value={done} max={total} />
  </label>
);
