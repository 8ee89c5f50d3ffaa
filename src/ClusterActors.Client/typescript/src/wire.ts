// The hub's methods, their arguments, and the form of their replies and items. The errors of SignalR and of own hubs are in sentences.ts.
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

export const helloMethod = "ClusterActors.Hello";

export interface Hello {
  userTag: string;
  /** The most calls that a connection may have in flight. */
  maxCalls: number;
  /** The most bytes that the JSON of `callArguments` may have. */
  maxCallBytes: number | null;
  /** The most queries that a connection may watch. */
  maxQueries: number;
}

/** Why a room hub has ended one attempt of a call, or a stream. */
export interface HubError {
  /** `refused` is final, and `unavailable` passes. Any other kind is a bug, unless the instance is stopping. */
  kind: string;
  code: string;
  /** A page can show it to its user. */
  message: string;
  mayHaveHappened: boolean;
  /** For the code `trimmed`, the number of the oldest stored entry. */
  first?: number;
}

// Streams

export const errorInItem = (item: unknown): HubError | undefined => (item as { error?: HubError } | null)?.error;

/** For the commands of own hubs. Replies with the user's tag, and lasts as long as the connection. A hub without rooms refuses it. */
export const userStream: Invocation = ["ClusterActors.User"];

export const viewStream = ({ type, id }: RoomAddress): Invocation => ["ClusterActors.Watch", type, id];

/** Its items are those of `viewStream`. */
export const queryStream = (room: RoomAddress, name: string, input: unknown): Invocation => ["ClusterActors.Query", ...callArguments(room, name, input)];

/** Like the method of an application's own hub, this one takes the position as a further argument. */
export const historyStream = ({ type, id }: RoomAddress): Invocation => ["ClusterActors.Follow", type, id];

/** Gives the newest entry first. It is complete only after an item with `isEnd`. */
export const olderStream = ({ type, id }: RoomAddress, before: number | null, limit: number): Invocation =>
  ["ClusterActors.Older", type, id, before, limit];

export const isEnd = (item: unknown): boolean => (item as { end?: boolean } | null)?.end === true;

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

/**
 * A key names the lane, the user, the command's number, and the oldest command that still waits, so that a room can forget the earlier keys.
 * A room hub runs a call if it is the oldest, or if the call with the previous number has had an outcome.
 */
export const commandKey = (lane: string, userTag: string, number: number, oldest: number): string =>
  `command(${lane}${userTag && `-user-${userTag}`},${number},${oldest})`;

export const callMethod = "ClusterActors.Call";

/** The arguments of a call to a room, before its key. */
export const callArguments = ({ type, id }: RoomAddress, name: string, input: unknown): unknown[] => [type, id, name, input];

export interface CallReply {
  value: unknown;
  /** A query has none. */
  version: Version | undefined;
}

export const readCallReply = (reply: unknown): CallReply => ({ value: (reply as CallReply).value, version: versionOf(reply as Versioned) });

export const errorInReply = (reply: unknown): HubError | undefined => (reply as Partial<HubError>).kind === undefined ? undefined : reply as HubError;
