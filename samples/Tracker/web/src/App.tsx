import { useStatus, useView } from "clusteractors/react";
import { rooms } from "./client.ts";
import { AddForm } from "./forms.tsx";
import { Avatar, Icon } from "./parts.tsx";
import type { Home } from "./rooms.js";
import { linkTo, useRoute } from "./route.ts";
import { SignIn, signOut } from "./SignIn.tsx";
import { Changes } from "./unsaved.tsx";
import { WorkspacePage } from "./WorkspacePage.tsx";

const userRoom = rooms.get("user");

export function App() {
  const { status, error } = useStatus(rooms);
  const { view: home, error: failure } = useView(userRoom);
  const { workspace } = useRoute();
  if (error?.statusCode === 401) return <><SignIn /><Changes /></>;

  return <>
    <header className="top">
      <a className="brand" href="#" title="All workspaces"><Icon name="logo" /> Tracker</a>
      <span className="status" role="status">{status === "reconnecting" && <span>Connecting…</span>}</span>
      {home && <><Avatar user={home.user} /><button className="quiet" onClick={signOut}>Sign out</button></>}
    </header>
    {!home && <p className="hint loading">{(failure ?? error)?.message ?? "Loading…"}</p>}
    {home && (workspace ? <WorkspacePage key={workspace} id={workspace} me={home.user} /> : <Workspaces home={home} />)}
    <Changes />
  </>;
}

function Workspaces({ home }: { home: Home }) {
  const create = (name: string) => userRoom.call("CreateWorkspace", { id: crypto.getRandomValues(new Uint8Array(8)).toHex(), name });
  return (
    <main className="workspaces" tabIndex={-1}>
      <h1>Workspaces</h1>
      <AddForm draftKey="workspace" name="workspace" label="New workspace" action="Create" maxLength={40} onAdd={create} />
      {home.workspaces.length === 0 && <p className="hint">Create a workspace, or ask an owner to add “{home.user}” to theirs.</p>}
      <ul>{home.workspaces.map(({ id, name }) => <li key={id}><a href={linkTo({ workspace: id })}>{name}</a></li>)}</ul>
    </main>
  );
}
