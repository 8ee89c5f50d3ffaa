import { AddForm, DangerButton } from "./forms.tsx";
import { Avatar, count } from "./parts.tsx";
import { useRoute } from "./route.ts";
import { nameInput } from "./SignIn.tsx";
import { track } from "./unsaved.tsx";
import type { PageProps } from "./WorkspacePage.tsx";

const importSize = 5000;

export function Settings({ room, workspace, me, online }: PageProps & { online: readonly string[] }) {
  const { workspace: id } = useRoute();
  const isOwner = me === workspace.owner;

  function deleteWorkspace() {
    location.hash = "";
    track(`Delete ${workspace.name}`, room.call("DeleteWorkspace"));
  }

  return <>
    <h1>Settings</h1>
    <section className="projects">
      <h2>Projects</h2>
      <ul className="rows">
        {workspace.projects.map(({ key, name }) => (
          <li key={key}>
            <span className="title">{name} <small>{key}</small></span>
            <button className="quiet" onClick={() => track(`Import into ${name}`, room.call("StartImport", { project: key, count: importSize }))}>
              Import {count(importSize)} examples
            </button>
          </li>
        ))}
      </ul>
      <AddForm draftKey={`${id}/project`} name="project" label="New project" maxLength={40} onAdd={name => room.call("AddProject", { name })} />
    </section>
    <section className="members">
      <h2>Members</h2>
      <ul className="rows">
        {workspace.members.map(user => (
          <li key={user}>
            <Avatar user={user} isOnline={online.includes(user)} />
            <span className="title">{user} {user === workspace.owner && <small>Owner</small>}</span>
            {isOwner && user !== me && (
              <DangerButton
                label="Remove" question={`Remove ${user} from ${workspace.name}?`}
                onConfirm={() => track(`Remove ${user}`, room.call("RemoveMember", { user }))} />
            )}
          </li>
        ))}
      </ul>
      {isOwner && (
        <AddForm
          draftKey={`${id}/member`} name="member" label="New member" {...nameInput}
          onAdd={name => room.call("AddMember", { user: name.toLowerCase() })} />
      )}
    </section>
    {isOwner && (
      <footer>
        <DangerButton
          label="Delete workspace" question={`Delete ${workspace.name} with all its issues, for every member? You cannot undo this.`}
          onConfirm={deleteWorkspace} />
      </footer>
    )}
  </>;
}
