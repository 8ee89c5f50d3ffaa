import { withCode } from "./errors.ts";
import type { LiveError, LiveStatus } from "./types.ts";

/** The status of one stream or connection, with its reason. */
export interface Condition {
  readonly status: LiveStatus;
  readonly error?: LiveError;
}

export const live: Condition = { status: "live" };

export const reconnecting = (error?: unknown): Condition => ({ status: "reconnecting", error: withCode(error as LiveError, "unavailable") });

export const refused = (error: unknown): Condition => ({ status: "refused", error: withCode(error as LiveError, "refused") });

export const worstOf = (conditions: Condition[]): Condition =>
  conditions.find(each => each.status === "refused") ?? conditions.find(each => each.error) ?? conditions.find(each => each !== live) ?? live;

/** Whether a page would show the same for both. */
export const looksSame = (one: Condition, other: Condition): boolean => one.status === other.status && one.error?.message === other.error?.message;
