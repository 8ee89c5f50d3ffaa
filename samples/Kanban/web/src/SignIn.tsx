import type { SubmitEvent } from "react";
import { Logo, nameInput, useReport } from "./parts.tsx";

export const signOut = () => fetch("/login", { method: "DELETE" }).then(() => location.assign("/"));

export function SignIn() {
  const report = useReport();

  async function signIn(event: SubmitEvent<HTMLFormElement>) {
    event.preventDefault();
    const body = JSON.stringify(Object.fromEntries(new FormData(event.currentTarget))).toLowerCase();
    const response = await fetch("/login", { method: "POST", headers: { "Content-Type": "application/json" }, body });
    if (!response.ok) throw new Error(await response.text() || `The login has failed with status ${response.status}.`);
    location.reload();
  }

  return (
    <form className="panel" onSubmit={event => signIn(event).catch(report)}>
      <h1><Logo /> Kanban</h1>
      <p className="hint">This demo accepts any name. Use a private window for a second user.</p>
      <label>Team <input name="tenant" defaultValue="acme" required {...nameInput} /></label>
      <label>Your name <input name="name" autoFocus required {...nameInput} /></label>
      <button>Sign in</button>
    </form>
  );
}
