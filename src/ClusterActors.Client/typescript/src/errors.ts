// Creates the errors that a page gets. SignalR can also fail with a text, so nothing here relies on an Error.
import type { CommandError, LiveError } from "./types.ts";
import type { HubError } from "./wire.ts";

export const outcomeUnknown = "outcome-unknown";

const isObject = (value: unknown): value is Record<string, unknown> => Object(value) === value;

/** Returns the message of an error, or the text of any other value. */
export const describe = (error: unknown): string => String((error as Error | undefined)?.message ?? error);

/** Gives an error a code, unless it has one. */
export function withCode<T>(error: T, code: string | undefined): T {
  if (code && isObject(error) && typeof error.code !== "string") Reflect.set(error, "code", code);
  return error;
}

export function commandError(message: string, code: string | undefined, mayHaveHappened: boolean, cause?: unknown): CommandError {
  return Object.assign(new Error(message, { cause }), { code, mayHaveHappened });
}

export type StreamError = LiveError & Pick<HubError, "first">;

export function errorOf({ message, code, first }: HubError, cause?: unknown): StreamError {
  return Object.assign(cause === undefined ? new Error(message) : new Error(message, { cause }), { code }, first !== undefined && { first });
}

export function unserializable(method: string, mayHaveHappened: boolean, cause: unknown): CommandError {
  return commandError(`${method}: an argument cannot be serialized. ${describe(cause)}`, "invalid-argument", mayHaveHappened, cause);
}

export const invalidArgument = (error: Error): CommandError => Object.assign(error, { code: "invalid-argument", mayHaveHappened: false });

/** Returns the reason of a signal with mayHaveHappened. Commands that share a signal share its reason, so it stays true once it is. */
export function abortError(reason: unknown, mayHaveHappened: boolean): unknown {
  const isMarked = isObject(reason) && Reflect.set(reason, "mayHaveHappened", mayHaveHappened || reason.mayHaveHappened === true);
  return isMarked ? reason : commandError(describe(reason), undefined, mayHaveHappened, reason);
}

/** A stream gives another history than the one that the page has entries of. */
export type OtherHistoryError = LiveError & { isSameRoom: boolean };

export function otherHistoryError(message: string, isSameRoom: boolean): OtherHistoryError {
  return Object.assign(new Error(message), { code: "other-history", isSameRoom });
}

export const isOtherHistory = (error: unknown): error is OtherHistoryError => isObject(error) && error.code === "other-history";
