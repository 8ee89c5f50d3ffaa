// Turns the reply of /api/v1/activity into rows and numbers. It uses no DOM.
import { compareNames, duration, Level, number } from "./fleet.js";

const minuteMs = 60000;
const slowMs = 1000;
const behindMs = 30000;

// A few failures are a warning. Many that are also a large share of the calls are an error.
const manyErrors = 5;
const largeShare = 0.1;

export const rateText = value => value == null ? "–" : value > 0 && value < 0.1 ? "0.1" : number.format(value < 10 ? Math.round(value * 10) / 10 : Math.round(value));

export const latencyText = ms => ms == null ? "–" : ms >= 1000 ? duration(ms) : `${ms < 0.01 ? 0.01 : Number(ms.toPrecision(ms < 0.1 ? 1 : 2))} ms`;

export const agoText = ms => ms < 3000 ? "just now" : ms < minuteMs ? `${Math.floor(ms / 1000)} s ago` : `${duration(ms)} ago`;

export const isSlow = calls => calls?.p99Ms >= slowMs;

/** Whether an error still counts for the summary. */
export const isCurrent = error => error.lastAgoMs < minuteMs;

export const levelOfCalls = ({ errors, count: calls }) =>
  errors >= manyErrors && errors >= calls * largeShare ? Level.trouble : errors > 0 ? Level.warning : Level.fact;

/** Returns the methods of all hubs: the failing ones first, then the slow ones, then those in use. */
export function hubMethods(activity) {
  const rank = ({ calls, streams }) => calls.errors > 0 ? 0 : isSlow(calls) ? 1 : calls.count + streams > 0 ? 2 : 3;
  return activity.hubs
    .flatMap(hub => hub.methods.map(method => ({ ...method, hub: hub.name, title: `${hub.name}.${method.name}` })))
    .sort((one, other) => rank(one) - rank(other) || compareNames(one.title, other.title));
}

const operations = {
  call: "call", start: "start", alarm: "alarm", timer: "timer", job: "job", save: "save", load: "load", view: "view",
  enqueue: "full mailbox", read: "unreadable state", project: "projection", send: "one-way call", deliver: "one-way call set aside",
  access: "access rule", entry: "history entry", crash: "crashed process", finish: "job given up",
};

/** Says where an error has happened, as a name and a remark. */
export const placeOf = ({ source, name, operation }) => source === "hub"
  ? { name: `${name}.${operation}`, remark: "hub" }
  : { name, remark: source === "caller" ? "call to a room" : `room, ${operations[operation] ?? operation}` };

export const projectionState = ({ failing, lagMs, pending, isRebuilding }) => failing > 0 ? { level: Level.warning, text: "failing" }
  : lagMs >= behindMs ? { level: Level.warning, text: "behind" }
  : { level: Level.fact, text: isRebuilding ? "rebuilding" : pending > 0 ? "delivering" : "up to date" };
