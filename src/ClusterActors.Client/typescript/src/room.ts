// The object of one room, which joins its calls, view, history and presence.
import { prepareCommand } from "./command.ts";
import { Lane, queueOf } from "./command-queue.ts";
import { invalidArgument, withCode } from "./errors.ts";
import { followRoom } from "./follow.ts";
import { LiveView } from "./live-view.ts";
import { older } from "./older.ts";
import { presence } from "./presence.ts";
import type { CallOptions, HubConnectionLike, RoomHistory, RoomPresence, RoomView } from "./types.ts";
import { callArguments, readCallReply, type RoomAddress } from "./wire.ts";

/** The generated types of an application narrow this to what its server offers. */
export interface Room extends RoomView<unknown>, RoomHistory<unknown>, RoomPresence {
  call(name: string, input?: unknown, options?: CallOptions<unknown>): Promise<unknown>;
}

function checked<T>(callback: T): T {
  if (typeof callback !== "function") throw new TypeError("The first argument must be a function.");
  return callback;
}

export function createRoom(connection: HubConnectionLike, address: RoomAddress): Room {
  const view = new LiveView(connection, address);
  const lane = new Lane();
  const room: Room = {
    watch: (onView, options = {}) => view.watch(checked(onView), options),
    view: { get: () => view.snapshot, subscribe: listener => view.subscribe(checked(listener)) },
    follow: (onEntry, options) => followRoom(connection, address, checked(onEntry), options),
    older: options => older(connection, address, options),
    presence: (onUsers, options) => presence(connection, address, checked(onUsers), options),
    async call(name, input = {}, options) {
      const optimistic = options?.optimistic;
      if (typeof name !== "string") throw invalidArgument(new TypeError("The first argument must be the name of a call."));
      if (optimistic !== undefined && typeof optimistic !== "function") throw invalidArgument(new TypeError('"optimistic" must be a function.'));
      const prepared = prepareCommand(connection, `${address.type}.${name}`, callArguments(address, name, input), options);
      try {
        return await view.call(onSend => queueOf(connection).run(prepared, lane, onSend).then(readCallReply), optimistic);
      } catch (error) {
        throw error === prepared.signal?.reason ? error : withCode(error, "refused");
      }
    },
  };
  view.owner = lane.owner = room;
  return room;
}
