import type { LiveStore, RoomPresence } from "../types.ts";
import { createStreamStore, isRefusal, none } from "./stream-store.ts";

type Users = readonly string[];

/** The value before the server has sent a list. */
export const unknownUsers: Users = Object.freeze([]);

const stores = new WeakMap<RoomPresence, LiveStore<Users>>();

/** Returns the store of a room's present users, which all components share. */
export function presenceStoreOf(room: RoomPresence): LiveStore<Users> {
  if (!stores.has(room))
    stores.set(room, createStreamStore(unknownUsers, set => room.presence(set, { onStatus: (status, error) => isRefusal(status, error) && set(none) })));
  return stores.get(room)!;
}
