// Makes the user present in a room, and keeps the list of all present users.
import { guard, report } from "./callbacks.ts";
import { Stream } from "./stream.ts";
import type { HubConnectionLike, StreamOptions } from "./types.ts";
import { type PresenceItem, presenceStream, type RoomAddress } from "./wire.ts";

export function presence(
  connection: HubConnectionLike, room: RoomAddress, onUsers: (users: readonly string[]) => void, options: StreamOptions = {}): () => void {
  const { onError } = options;
  const name = `${room.type}.presence`;
  const users = new Set<string>();
  const stream = new Stream(connection, name, options, {
    isOfRoom: true,
    open() {
      users.clear();
      return presenceStream(room);
    },
    receive({ joined, left }: PresenceItem) {
      for (const user of left) users.delete(user);
      for (const user of joined) users.add(user);
      guard(onError, name, () => onUsers(Object.freeze([...users].sort())));
    },
    fail: error => report(onError, name, error),
  });
  stream.resume();
  return () => stream.stop();
}
