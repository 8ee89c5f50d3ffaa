import { useState, type SubmitEvent } from "react";
import { rooms } from "./client.ts";
import { Icon, Problem } from "./parts.tsx";
import { track } from "./unsaved.tsx";

export const nameInput = { pattern: "[A-Za-z0-9]+", title: "Letters and digits", maxLength: 20, autoCapitalize: "none" };

// A connection keeps the login with which it has started. So when the login changes, every tab of this browser starts again.
const tabs = new BroadcastChannel("login");
const restart = () => rooms.close().then(() => location.reload());
tabs.onmessage = restart;

async function changeLogin(method: "POST" | "DELETE", body?: object) {
  const response = await fetch("/login", { method, headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) });
  if (!response.ok) throw new Error(await response.text() || `The server has replied with status ${response.status}.`);
  tabs.postMessage("changed");
  await restart();
}

export function signOut() {
  if (rooms.status.get().pending === 0 || confirm("Some changes are not saved yet. Sign out anyway?")) track("Sign out", changeLogin("DELETE"));
}

export function SignIn() {
  const [error, setError] = useState<Error>();

  function signIn(event: SubmitEvent<HTMLFormElement>) {
    event.preventDefault();
    changeLogin("POST", { name: String(new FormData(event.currentTarget).get("name")).toLowerCase() }).catch(setError);
  }

  return (
    <form className="panel" onSubmit={signIn}>
      <h1><Icon name="logo" /> Tracker</h1>
      <p className="hint">This demo accepts any name. Use a private window for a second user.</p>
      <label>Your name <input name="name" autoFocus required {...nameInput} /></label>
      <Problem error={error} />
      <button>Sign in</button>
    </form>
  );
}
