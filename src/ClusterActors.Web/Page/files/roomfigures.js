// Turns the replies of /api/v1/rooms into the rows of the rooms panel. It uses no DOM.
import { compareNames } from "./fleet.js";

const sum = (rows, field) => rows.reduce((total, row) => total + (row[field] ?? 0), 0);

/**
 * Returns one entry per room type, with one row per worker that has the type.
 * @param before The reply some seconds before. It gives the rate of a worker that reports no activity.
 * @param activity The reply of /api/v1/activity, if there is one.
 */
export function roomTypes(now, before, seconds, activity) {
  const activityOf = type => activity?.rooms.find(other => other.type === type);
  const rows = now.hosts.flatMap(({ node, types }) => types.map(({ type, live, calls: total }) => {
    const earlier = before?.hosts.find(other => other.node === node)?.types.find(other => other.type === type);
    const calls = new Map(Object.entries(activityOf(type)?.workers ?? {})).get(node);

    // A worker that has restarted counts from zero again.
    const perSecond = calls?.perSecond ?? (earlier && seconds > 0 && total >= earlier.calls ? (total - earlier.calls) / seconds : undefined);
    return { type, node, live, calls, perSecond };
  }));
  return [...new Set([...rows.map(row => row.type), ...now.unregisteredTypes ?? []])].sort(compareNames).map(type => {
    const workers = rows.filter(row => row.type === type).sort((one, other) => compareNames(one.node, other.node));
    const perSecond = workers.some(worker => worker.perSecond !== undefined) ? sum(workers, "perSecond") : undefined;
    return { type, workers, live: sum(workers, "live"), calls: activityOf(type)?.calls, perSecond };
  });
}

/** Merges pages of rooms/list into rows. Running rooms that have saved nothing follow the last page. */
export function roomRows(pages) {
  const last = pages.at(-1);
  const [saved, unreadable] = ["saved", "unreadable"].map(field => new Set(pages.flatMap(page => page[field])));
  const running = new Map(Object.entries(last?.running ?? {}));
  const ids = new Set([...saved, ...last?.next ? [] : running.keys()]);
  const noteOf = id => unreadable.has(id) ? "unreadable"
    : !running.has(id) ? ""
    : `${saved.has(id) || last.problem ? "" : "nothing saved, "}on ${running.get(id)}`;
  return [...ids].map(id => ({ id, isUnreadable: unreadable.has(id), note: noteOf(id) }));
}

/** Indents JSON. Numbers keep their digits, even those that JavaScript would round. */
export function indent(json) {
  const numbers = [];
  const token = /"(?:[^"\\]|\\.)*"|(-?\d[\d.e+-]*)/gi;
  const numbered = json.replace(token, (text, number) => number ? numbers.push(number) - 1 : text);
  return JSON.stringify(JSON.parse(numbered), null, 2).replace(token, (text, index) => index ? numbers[index] : text);
}
