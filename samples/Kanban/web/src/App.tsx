import { useStatus, useView } from "clusteractors/react";
import { useSyncExternalStore } from "react";
import { BoardPage } from "./BoardPage.tsx";
import { newId, rooms } from "./client.ts";
import { Avatar, Logo, nameOf, Problems, tenantOf, TextForm } from "./parts.tsx";
import type { Team } from "./rooms.js";
import { SignIn, signOut } from "./SignIn.tsx";

const teamRoom = rooms.get("team", "boards");

export function App() {
  const { status, error } = useStatus(rooms);
  const { view: team } = useView(teamRoom);
  const boardId = useSyncExternalStore(onHashChange, () => location.hash.slice(1));

  return (
    <Problems>
      {error?.statusCode === 401 ? <SignIn /> : <>
        <header className="top">
          <a className="brand" href="#"><Logo /> {team ? tenantOf(team.user) : "Kanban"}</a>
          <span className="status" role="status">{status === "reconnecting" && <span>Connecting…</span>}</span>
          {team && <><Avatar user={team.user} /><button className="quiet" onClick={signOut}>Sign out</button></>}
        </header>
        {team && (boardId ? <BoardPage key={boardId} room={rooms.get("board", boardId)} me={team.user} /> : <Boards team={team} />)}
      </>}
    </Problems>
  );
}

function Boards({ team }: { team: Team }) {
  async function create(title: string) {
    const id = newId();
    await teamRoom.call("CreateBoard", { id, title });
    location.hash = id;
  }

  return (
    <main className="boards">
      <h1>Boards</h1>
      <TextForm name="board" label="Title of a new board" action="Create" maxLength={60} onSubmit={create} />
      {team.boards.length === 0 && <p className="hint">Your team has no boards yet.</p>}
      <ul>
        {team.boards.map(({ id, title, owner }) =>
          <li key={id}><a href={`#${id}`}><b>{title}</b><span><Avatar user={owner} /> {nameOf(owner)}</span></a></li>)}
      </ul>
    </main>
  );
}

function onHashChange(listener: () => void) {
  addEventListener("hashchange", listener);
  return () => removeEventListener("hashchange", listener);
}
