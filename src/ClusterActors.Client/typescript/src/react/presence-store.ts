import type { LiveStore, RoomPresence } from "../types.ts";
import { createStreamStore, isRefusal, none } from "./stream-store.ts";

type Users = readonly string[];

const stores = new WeakMap<RoomPresence, LiveStore<Users>>();

/** Returns the store of a room's present users, which all components share. */
export function presenceStoreOf(room: RoomPresence): LiveStore<Users> {
  if (!stores.has(room))
    stores.set(room, createStreamStore<Users>(none, set => room.presence(set, { onStatus: (status, error) => isRefusal(status, error) && set(none) })));
  return stores.get(room)!;
}
