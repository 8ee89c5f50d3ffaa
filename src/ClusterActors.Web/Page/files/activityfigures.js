// Turns the reply of /api/v1/activity into rows, numbers and warnings. It uses no DOM.
import { compareNames, count, duration, isLost, Level, number } from "./fleet.js";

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

export const projectionState = ({ failing, lagMs, pending }) => failing > 0 ? { level: Level.warning, text: "failing" }
  : lagMs >= behindMs ? { level: Level.warning, text: "behind" }
  : { level: Level.fact, text: pending > 0 ? "delivering" : "up to date" };

/** Returns lines for the summary at the top of the page. Each can name the section that has the details. */
export function activityTroubles(activity) {
  if (!activity) return [];
  const current = activity.errors.filter(isCurrent);
  const withCause = (text, matches) => `${text} in the last minute${current.find(error => matches(error) && error.type)?.type.replace(/.+/, " ($&)") ?? ""}`;
  const methods = hubMethods(activity);
  return [
    ...methods.filter(({ calls }) => calls.errors > 0).map(({ hub, name, title, calls }) => ({
      level: levelOfCalls(calls),
      section: "errors",
      text: withCause(
        `${title}: ${number.format(calls.errors)} of ${count(calls.count, "call")} failed`, error => error.source === "hub" && error.name === hub && error.operation === name),
    })),
    ...activity.rooms.filter(({ calls }) => calls.errors > 0).map(({ type, calls }) => ({
      level: levelOfCalls(calls),
      section: "errors",
      text: withCause(`Rooms of ${type}: ${count(calls.errors, "error")}`, error => error.source === "room" && error.name === type),
    })),
    ...current.filter(error => error.source === "caller").map(({ name, type }) => ({
      level: Level.warning, section: "errors", text: `Calls to rooms of ${name} failed in the last minute (${type})`,
    })),
    ...activity.projections.filter(projection => projectionState(projection).level > Level.fact).map(({ name, failing, lagMs }) => ({
      level: Level.warning,
      section: "projections",
      text: `The projection ${name} is ${duration(lagMs)} behind${failing > 0 ? `, and fails for ${count(failing, "room")}` : ""}`,
    })),
    ...methods.filter(({ calls }) => isSlow(calls)).map(({ title, calls }) => slow(title, calls, "hubs")),
    ...activity.rooms.filter(({ calls }) => isSlow(calls)).map(({ type, calls }) => slow(`rooms of ${type}`, calls, "rooms")),
  ];
}

const slow = (name, calls, section) => ({ level: Level.fact, section, text: `The slowest calls to ${name} take ${latencyText(calls.p99Ms)}` });

/**
 * Returns lines for the workers whose figures are missing, so that their silence is not taken for health.
 * @param known The workers whose silence another line reports.
 */
export function missingReports(activity, rows, known = []) {
  if (!activity) return [];
  const missing = rows.filter(({ isWorker, node, starting }) => isWorker && !starting && !activity.workers.includes(node) && !known.includes(node))
    .filter(server => !isLost(server));
  const line = (level, workers, why) => workers.length === 0 ? [] : [{ level, text: `No figures of hubs and rooms from ${namesOf(workers)}: ${why}` }];
  const unasked = missing.filter(({ node }) => !activity.silent.includes(node));
  return [
    ...line(Level.warning, missing.filter(({ node }) => activity.silent.includes(node)), "no reply"),
    ...line(Level.fact, unasked, "not in the Akka.Cluster"),
  ];
}

const namesOf = workers => workers.length > 3 ? count(workers.length, "worker") : workers.map(({ node }) => node).join(", ");
