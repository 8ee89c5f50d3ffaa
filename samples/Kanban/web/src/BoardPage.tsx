import { usePresence, useView } from "clusteractors/react";
import { useState } from "react";
import type { BoardRoom } from "./client.ts";
import { Columns } from "./Columns.tsx";
import { Comments } from "./Comments.tsx";
import { Avatar, Dialog, nameInput, nameOf, tenantOf, TextForm, useReport } from "./parts.tsx";
import type { Board } from "./rooms.js";

export function BoardPage({ room, me }: { room: BoardRoom; me: string }) {
  const { view: board, error } = useView(room);
  if (board) return <OpenBoard room={room} board={board} me={me} />;
  if (!error) return <p className="hint loading">Loading the board…</p>;
  return (
    <main className="panel refusal">
      <h1>You cannot open this board</h1>
      <p className="hint">{error.code === "forbidden" ? "You are not a member. Ask its owner to add you." : error.message}</p>
      <a href="#">Back to all boards</a>
    </main>
  );
}

type BoardProps = { room: BoardRoom; board: Board; me: string };

function OpenBoard({ room, board, me }: BoardProps) {
  const online = usePresence(room);
  const [showsMembers, setShowsMembers] = useState(false);

  // A narrow screen shows one of the two parts.
  const [tab, setTab] = useState("Cards");

  return (
    <main className="board" data-tab={tab}>
      <header>
        <h1>{board.title}</h1>
        <button className="quiet members" title="Members" onClick={() => setShowsMembers(true)}>
          {board.members.filter(user => online.includes(user)).slice(0, 5).map(user => <Avatar key={user} user={user} isOnline />)}
          <span>Members</span>
        </button>
      </header>
      <Columns room={room} board={board} />
      <Comments room={room} />
      <nav className="tabs">
        {["Cards", "Comments"].map(name => <button key={name} className="quiet" aria-pressed={name === tab} onClick={() => setTab(name)}>{name}</button>)}
      </nav>
      {showsMembers && <Dialog title="Members" onClose={() => setShowsMembers(false)}><Members room={room} board={board} me={me} online={online} /></Dialog>}
    </main>
  );
}

function Members({ room, board, me, online }: BoardProps & { online: readonly string[] }) {
  const report = useReport();
  const isOwner = me === board.owner;
  const add = (name: string) => room.call("AddMember", { user: `${name.toLowerCase()}@${tenantOf(me)}` });
  return <>
    {isOwner && <TextForm name="member" label="Name of a new member" action="Add" onSubmit={add} {...nameInput} />}
    <ul className="member-list">
      {board.members.map(user => (
        <li key={user}>
          <Avatar user={user} isOnline={online.includes(user)} />
          <b>{nameOf(user)}</b>
          {user === board.owner ? <span className="hint">Owner</span>
            : isOwner && <button className="quiet danger" onClick={() => room.call("RemoveMember", { user }).catch(report)}>Remove</button>}
        </li>
      ))}
    </ul>
  </>;
}
