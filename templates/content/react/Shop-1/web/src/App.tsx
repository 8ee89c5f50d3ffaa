import { useStatus } from "clusteractors/react";
import { useState, type SubmitEvent } from "react";
import { rooms, signIn, signOut } from "./client.ts";
import { Todos } from "./Todos.tsx";

export function App() {
  const { status, error, pending } = useStatus(rooms);
  const [problem, setProblem] = useState("");
  const report = (failure: Error) => setProblem(failure.message);
  const isSignedOut = error?.statusCode === 401;

  function submit(event: SubmitEvent<HTMLFormElement>) {
    event.preventDefault();
    signIn(String(new FormData(event.currentTarget).get("name"))).catch(report);
  }

  return (
    <main>
      <header>
        <h1>Shop-1</h1>
        {!isSignedOut && <>
          <small role="status">{status === "reconnecting" ? "Connecting…" : pending > 0 && "Saving…"}</small>
          <button className="quiet" disabled={pending > 0} onClick={() => signOut().catch(report)}>Sign out</button>
        </>}
      </header>
      {problem && <p role="alert">{problem} <button className="quiet" onClick={() => setProblem("")}>Dismiss</button></p>}
      {isSignedOut ? (
        <form onSubmit={submit}>
          <input name="name" placeholder="Your name" aria-label="Your name" maxLength={20} autoFocus required />
          <button>Sign in</button>
        </form>
      ) : <Todos report={report} />}
    </main>
  );
}
