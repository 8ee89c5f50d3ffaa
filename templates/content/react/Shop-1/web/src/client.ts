import { connectRooms } from "clusteractors";
import type { Rooms } from "./rooms.js";

// The server writes rooms.d.ts when it starts in development, so the compiler checks this page against your C#.
export const rooms = connectRooms<Rooms>("/rooms");

// A connection keeps the login with which it has started. So when the login changes, every tab of this browser starts again.
const tabs = new BroadcastChannel("login");
const restart = () => rooms.close().then(() => location.reload());
tabs.onmessage = restart;

export const signIn = (name: string) => changeLogin("POST", { name });
export const signOut = () => changeLogin("DELETE");

async function changeLogin(method: "POST" | "DELETE", body?: object) {
  const response = await fetch("/login", { method, headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) });
  if (!response.ok) throw new Error(await response.text() || `The server has replied with status ${response.status}.`);
  tabs.postMessage("changed");
  await restart();
}
