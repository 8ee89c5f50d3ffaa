// Turns the error messages of SignalR and of an application's own hubs into facts. No other module reads the text of an error.
import { withCode } from "./errors.ts";
import type { LiveError } from "./types.ts";
import type { HubError } from "./wire.ts";

const messageOf = (error: unknown): string => (error as Error | undefined)?.message ?? "";

// Connections

/** SignalR accepts a relative address only in a page. */
export const needsPage = (error: unknown): boolean => /^Cannot resolve '/.test(messageOf(error));

export const isClosedByServer = (error: unknown): boolean => /^Server returned an error on close/.test(messageOf(error));

/**
 * If a close arrives together with the handshake, start() fails and onclose is not called. These are SignalR's words for an exception of
 * OnConnectedAsync, and for Context.Abort() or stop().
 */
export const isFinalClose = (error: unknown): boolean =>
  /^(Server returned an error on close: Connection closed with an error|The connection was stopped before the hub handshake)/.test(messageOf(error));

/** Gives an error the statusCode 401 or 403 if it has one, and then returns true. SignalR keeps the status of a negotiation only in the message. */
export function markDenial(error: unknown): boolean {
  const status = isClosedByServer(error) ? undefined : /Status code '(401|403)'/.exec(messageOf(error))?.[1];
  if (status) Object.assign(error as Error, { statusCode: Number(status), code: status === "401" ? "unauthorized" : "forbidden" });
  return status !== undefined;
}

// Room hubs send their errors as data, so any text there is SignalR's own.

/** Returns the refusal for a method that SignalR has not run. */
export function refusalBySignalR(error: unknown): HubError | undefined {
  if (!/^Failed to invoke '/.test(messageOf(error))) return undefined;
  const [code, message] = messageOf(error).endsWith(" because user is unauthorized")
    ? ["forbidden", "You are not allowed to do this."]
    : ["invalid-argument", "The server cannot read this request."];
  return { kind: "refused", code, message, mayHaveHappened: false };
}

// Streams of own hubs

/** SignalR has these words for an exception that the hub has not meant for its client. Any other error of the server is a refusal. */
const isUnexpected = (error: unknown): boolean =>
  /^An (unexpected error occurred invoking '[^']*' on the server|error occurred on the server while streaming results)\.(?! HubException: )/
    .test(messageOf(error));

const isUnknownMethod = (error: unknown): boolean =>
  /^Failed to invoke '[^']*' due to an error on the server\. HubException: Method does not exist\.$/.test(messageOf(error));

const trimNotice = /(?:^| HubException: )The history .*begins at entry (\d+)\.(?: The earlier entries were trimmed\.)?(?: \(trimmed\))?$/;

/** Gives the error of a stream the members of a `HubError` that its message has. Returns whether it is a refusal, and not a passing failure. */
export function markStreamError(error: LiveError): { isRefusal: boolean } {
  const code = / \(([\w.-]{1,64})\)$/.exec(messageOf(error))?.[1] ?? (isUnknownMethod(error) ? "not-offered" : undefined);
  const first = Number(trimNotice.exec(messageOf(error))?.[1]);
  withCode(first ? Object.assign(error, { first }) : error, code);
  return { isRefusal: !isUnexpected(error) && code !== "overloaded" };
}

// Commands of own hubs

/** What the error of an attempt means for its command. `hasProof` tells that the attempt has changed nothing. */
export type Failure =
  | { kind: "no outcome" | "fault"; hasProof: boolean }
  | { kind: "refusal"; hasProof: boolean; reason: string; code: string | undefined };

// A refusal is a prefix, the application's reason, and an ending with its code.
const refusalPrefix = /^An (?:error occurred invoking the command|unexpected error occurred invoking '[^']*' on the server)\. HubException: /;
const refusalParts = /^(.*?)(?: \(([\w.-]{1,64})?(?:; may have happened)?\))?$/s;
const noResult = "The room has given no result. (outcome-unknown)";

// Any error that begins like this proves that its attempt has changed nothing.
const proof = "An unexpected error occurred invoking 'a command that has changed nothing' on the server.";

const noOutcome: Failure = { kind: "no outcome", hasProof: false };

/** SignalR has these words for a method that it has not run. */
const isNotInvoked = (error: Error): boolean => /^(Failed to invoke|The client attempted to invoke the streaming) '/.test(error.message);

/** SignalR closes the connection with these words when it cannot read a message, such as one that is too large. A proxy has a status for that. */
const isUnreadable = (error: unknown): boolean => error instanceof Error
  && (/^Server returned an error on close: Connection closed with an error/.test(error.message) || (error as LiveError).statusCode === 413);

/** SignalR fails in this way while its transport is closing. */
export const isClosing = (error: unknown): boolean => /^Cannot send /.test(messageOf(error));

/** The .NET client has the same rules, and both pass command-histories.json. */
export function failureOf(error: unknown, isConnected: boolean): Failure {
  if (!(error instanceof Error)) return noOutcome;
  const prefix = refusalPrefix.exec(error.message);
  const text = error.message.slice(prefix?.[0].length);
  const hasProof = error.message.startsWith(proof);
  if (prefix && text === noResult) return { kind: "no outcome", hasProof };
  if (isUnexpected(error) || isUnreadable(error)) return { kind: "fault", hasProof };
  if (!prefix && (!isConnected || isClosedByServer(error))) return noOutcome;

  // Any other error may be that of a request of the transport.
  if (!prefix && !isNotInvoked(error)) return noOutcome;
  const [, reason = "", code] = refusalParts.exec(text)!;
  return { kind: "refusal", reason, code, hasProof: hasProof || isNotInvoked(error) };
}

/** SignalR names no cause for these two failures, unless detailed errors are on. */
export function withAdvice(reason: string): string {
  if (reason.endsWith(" due to an error on the server.")) return `${reason} Check that the hub method takes these arguments, and then a string for the key.`;
  if (reason.endsWith("Connection closed with an error."))
    return `${reason} Check that the arguments fit the hub's MaximumReceiveMessageSize, and see the server's log.`;
  return reason;
}
