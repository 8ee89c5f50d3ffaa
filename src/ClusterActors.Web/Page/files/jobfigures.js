// Turns jobs, schedules and the counts of set-aside work into words. It uses no DOM.
import { duration, Level } from "./fleet.js";

// A run that is due takes a moment to begin.
const lateAfterMs = 10000;

export const stateText = state => state.replace("-", " ");

/** The time from then until now. The browser's clock can be behind that of the fleet. */
export const since = (time, now = Date.now()) => duration(Math.max(now - time, 0));

export const until = (time, now = Date.now()) => time > now ? `in ${duration(time - now)}` : "due";

export const timeText = time => new Date(time).toLocaleString([], { dateStyle: "short", timeStyle: "medium" });

export const setAsideCount = view => (view?.setAside ?? []).reduce((total, type) => total + type.jobs + type.calls + type.alarms, 0);

/** Whether the panel has anything that can be stale. Otherwise a listing that fails, as during a failover, is no reason for an alert. */
export const showsWork = (view, jobs) => jobs?.length > 0 || view.schedules.length > 0 || setAsideCount(view) > 0;

/** The orders that apply to a job in each state. */
export const ordersFor = job => ({ "set-aside": ["retry", "drop"], "failing": ["retry", "cancel"] })[job.state] ?? ["cancel"];

/** Returns the state of a schedule as text, with a level if it needs attention. */
export function scheduleState({ state, isRunning, isPaused, hasFailed, lateMs }) {
  if (state === "unregistered") return { level: Level.warning, text: "not registered on any worker" };
  if (state === "overrunning") return { level: Level.warning, text: "running too long" };
  if (lateMs >= lateAfterMs) return { level: Level.warning, text: `late by ${duration(lateMs)}` };
  if (isRunning) return { text: isPaused ? "running, then paused" : "running" };
  if (isPaused) return { level: Level.fact, text: "paused" };
  return hasFailed ? { level: Level.warning, text: "waiting after a failed run" } : { text: "waiting" };
}
