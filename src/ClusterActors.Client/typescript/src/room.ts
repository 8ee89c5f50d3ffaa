// The object of one room, which joins its calls, view, queries, history and presence.
import { checked } from "./callbacks.ts";
import { prepareCommand } from "./command.ts";
import { Lane, queueOf } from "./command-queue.ts";
import { invalidArgument, withCode } from "./errors.ts";
import { followRoom } from "./follow.ts";
import { LiveView } from "./live-view.ts";
import { older } from "./older.ts";
import { presence } from "./presence.ts";
import { createQueries } from "./query.ts";
import { type Optimistic, RoomViews } from "./room-views.ts";
import type { AnyRooms, CallOptions, HubConnectionLike, RoomHistory, RoomPresence, RoomView, WatchedQuery } from "./types.ts";
import { callArguments, readCallReply, type RoomAddress, viewStream } from "./wire.ts";

type AnyCallOptions = CallOptions<unknown, AnyRooms[string]["queries"]>;

/** The generated types of an application narrow this to what its server offers. */
export interface Room extends RoomView<unknown>, RoomHistory<unknown>, RoomPresence {
  call(name: string, input?: unknown, options?: AnyCallOptions): Promise<unknown>;
  query(name: string, input?: unknown): WatchedQuery<unknown, unknown>;
}

function optimisticIn(options: AnyCallOptions | undefined): Optimistic {
  const { optimistic, optimisticQueries = {} } = options ?? {};
  const isChange = (change: unknown) => change === undefined || typeof change === "function";
  if (!isChange(optimistic)) throw invalidArgument(new TypeError('"optimistic" must be a function.'));
  if (typeof optimisticQueries !== "object" || optimisticQueries === null || !Object.values(optimisticQueries).every(isChange))
    throw invalidArgument(new TypeError('"optimisticQueries" must be an object with a function for each name of a query.'));
  return { ofView: optimistic, ofQueries: new Map(Object.entries(optimisticQueries)) };
}

export function createRoom(connection: HubConnectionLike, address: RoomAddress): Room {
  const views = new RoomViews();
  const view = new LiveView(connection, views, { name: `${address.type}.watch`, invocation: viewStream(address), changeIn: ({ ofView }) => ofView });
  const lane = new Lane();
  const room: Room = {
    watch: (onView, options = {}) => view.watch(checked(onView), options),
    view: view.store,
    query: createQueries(connection, address, views, lane.name),
    follow: (onEntry, options) => followRoom(connection, address, checked(onEntry), options),
    older: options => older(connection, address, options),
    presence: (onUsers, options) => presence(connection, address, checked(onUsers), options),
    async call(name, input = {}, options) {
      if (typeof name !== "string") throw invalidArgument(new TypeError("The first argument must be the name of a call."));
      const optimistic = optimisticIn(options);
      const prepared = prepareCommand(connection, `${address.type}.${name}`, callArguments(address, name, input), options);
      try {
        return await views.call(onSend => queueOf(connection).run(prepared, lane, onSend).then(readCallReply), optimistic);
      } catch (error) {
        throw error === prepared.signal?.reason ? error : withCode(error, "refused");
      }
    },
  };
  views.owner = lane.owner = room;
  return room;
}
