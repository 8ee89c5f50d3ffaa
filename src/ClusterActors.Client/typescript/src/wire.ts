// The hub's methods, their arguments, and the form of their replies and items. Their errors are in sentences.ts.
import type { HubConnectionLike } from "./types.ts";
import type { Version } from "./view-state.ts";

/** The name of a hub method, and its arguments. */
export type Invocation = [method: string, ...args: unknown[]];

/** The id is null for the user's own room. */
export interface RoomAddress {
  type: string;
  id: string | null;
}

/** A POST to this address passes the hub's authentication, and creates no connection. SignalR refuses the version in a reply with status 200. */
export function renewalUrl(hubUrl: string): string {
  const url = new URL(hubUrl);
  url.pathname = url.pathname.replace(/\/?$/, "/negotiate");
  url.searchParams.set("negotiateVersion", "renew-cookie");
  return url.href;
}

// Streams

/** Replies with the user's tag, and lasts as long as the connection. A hub without rooms refuses it. */
export const userStream: Invocation = ["ClusterActors.User"];

export const viewStream = ({ type, id }: RoomAddress): Invocation => ["ClusterActors.WatchVersions", type, id, true];

/** Like the method of an application's own hub, this one takes the position as a further argument. */
export const historyStream = ({ type, id }: RoomAddress): Invocation => ["ClusterActors.Follow", type, id];

/** Gives the newest entry first. */
export const olderStream = ({ type, id }: RoomAddress, before: number | null, limit: number): Invocation =>
  ["ClusterActors.Older", type, id, before, limit];

export const presenceStream = ({ type, id }: RoomAddress): Invocation => ["ClusterActors.Presence", type, id];

export interface PresenceItem {
  joined: string[];
  left: string[];
}

interface Versioned {
  epoch?: Version["epoch"];
  version: number;
  isStored?: boolean;
}

const versionOf = ({ epoch, version, isStored }: Versioned): Version | undefined =>
  epoch === undefined ? undefined : { epoch, count: version, isExact: !isStored };

/** Reads an item of `viewStream`. A decorated room gives plain patches, which have no version. */
export function readViewItem(item: unknown): { patch: unknown; version: Version | undefined; isPlain: boolean } {
  const versioned = item as Versioned & { patch?: unknown };
  return { patch: versioned?.patch ?? item, version: versioned ? versionOf(versioned) : undefined, isPlain: Array.isArray(item) };
}

/** Reads an item of a watch on an application's own hub. With MessagePack, the patch is a JSON text inside an object. */
export function readPatch(item: unknown): unknown {
  const packed = (item as { Json?: unknown } | undefined)?.Json;
  return typeof packed === "string" ? JSON.parse(packed) : item;
}

export interface HistoryItem {
  number: number;
  /** `appended`, `replaced`, `erased`, or a kind of a later release. */
  kind: string;
  value: unknown;
  historyId: string | undefined;
  roomTag: string | undefined;
}

// A kind is missing, a name in any casing, or an index of this list.
const changeKinds = ["appended", "replaced", "erased"];

/** Reads an item of a history. The casing of its members is the application's choice. */
export function readHistoryItem(item: unknown, method: string): HistoryItem {
  const members = Object.entries(item ?? {}).map(([name, member]) => [name.toLowerCase(), member]);
  const { number, kind = 0, value, historyid, roomtag } = Object.fromEntries(members);
  if (!Number.isSafeInteger(Number(number))) throw new Error(`An item has no number. ${method} must return the result of WatchHistoryAsync.`);
  return { number: Number(number), kind: changeKinds[kind] ?? String(kind).toLowerCase(), value, historyId: historyid, roomTag: roomtag };
}

// Commands and calls

/** A key names the lane, the user, the command's number, and the oldest command that still waits, so that a room can forget the earlier keys. */
export const commandKey = (lane: string, userTag: string, number: number, oldest: number): string =>
  `command(${lane}${userTag && `-user-${userTag}`},${number},${oldest})`;

/** The arguments of a call to a room, before its key. */
export const callArguments = ({ type, id }: RoomAddress, name: string, input: unknown): unknown[] => [type, id, name, input];

export interface CallReply {
  value: unknown;
  /** A query has none. */
  version: Version | undefined;
}

type RawReply = Versioned & { value: unknown; mayGoAlone?: boolean };

export const readCallReply = (reply: unknown): CallReply => ({ value: (reply as RawReply).value, version: versionOf(reply as RawReply) });

// SignalR runs one invocation of a connection at a time, except those that upload a stream. This stream has no items.
const emptyUpload = { subscribe: () => ({ dispose() {} }) };

/** Invokes the calls to the rooms of one connection. */
export class CallInvoker {
  readonly #connection: HubConnectionLike;

  // Whether this connection's hub takes one call at a time without an upload, which costs it less.
  #mayGoAlone = false;
  #isOneAlone = false;

  constructor(connection: HubConnectionLike) {
    this.#connection = connection;
    connection.onreconnecting?.(() => { this.#mayGoAlone = false; });
    connection.onclose?.(() => { this.#mayGoAlone = false; });
  }

  /** Returns SignalR's own promise, whose value is for `readCallReply`. A call that `follows` runs only if the one before it has had an outcome. */
  invoke(args: readonly unknown[], key: string, follows: boolean): Promise<unknown> {
    const isAlone = this.#mayGoAlone && !this.#isOneAlone;
    const reply = isAlone
      ? this.#connection.invoke!("ClusterActors.CallAlone", ...args, key, follows)
      : this.#connection.invoke!("ClusterActors.CallInOrder", ...args, key, follows, emptyUpload);
    const end = (result: RawReply | undefined) => {
      if (isAlone) this.#isOneAlone = false;
      if (result?.mayGoAlone) this.#mayGoAlone = true;
    };
    this.#isOneAlone ||= isAlone;
    reply.then(end, () => end(undefined));
    return reply;
  }
}
