// Pure functions that turn the JSON of GET api/v1/data into problems, moves and one row per worker.
import { bytes, compareNames, count, duration, Level, number } from "./fleet.js";

const lowDiskBytes = 2 ** 30;
const maxNames = 12;

// A replica is always a few milliseconds behind a busy primary.
const notableLagMs = 1000;

/** Returns the number of a partition, or undefined for a local store. */
export const partitionOf = store => /^fleet\/(\d+)$/.exec(store.name)?.[1];

const isPartition = store => partitionOf(store) !== undefined;

export const allStores = data => [...data.partitions, ...data.localStores];

/** Returns the severity of a store's state. A single worker cannot have replicas, so that is only a fact. */
export function levelOf(store, data) {
  if (store.state === "serving") return Level.fact;
  if (store.state === "degraded") return data.workers.filter(worker => worker.live).length < 2 ? Level.fact : Level.warning;
  return store.state === "restoring" || store.state === "unknown" || !data.settled ? Level.warning : Level.trouble;
}

// The predicate for one store, and for several.
const predicates = {
  degraded: ["has too few replicas", "have too few replicas"],
  restoring: ["is being restored", "are being restored"],
  waiting: ["is unavailable", "are unavailable"],
  broken: ["is damaged", "are damaged"],
};

const predicate = stores => (predicates[stores[0].state] ?? ["has an unknown state", "have an unknown state"])[stores.length === 1 ? 0 : 1];

function list(names) {
  const shown = names.slice(0, maxNames).join(", ");
  return names.length > maxNames ? `${shown} and ${number.format(names.length - maxNames)} more` : shown;
}

function subject(stores) {
  const kind = isPartition(stores[0]) ? "Partition" : "Local store";
  return `${kind}${stores.length > 1 ? "s" : ""} ${list(stores.map(store => partitionOf(store) ?? store.name))}`;
}

/** Groups stores by a key, in the order of their first members. */
function groups(stores, keyOf) {
  const found = new Map();
  for (const store of stores) {
    const key = JSON.stringify(keyOf(store));
    if (found.has(key)) found.get(key).push(store);
    else found.set(key, [store]);
  }

  return [...found.values()];
}

/** Replaces the name of a partition in a text, so that the same text about several partitions is shown once. */
const general = (text, store) => text && isPartition(store) ? text.replace(new RegExp(`${store.name}(?!\\d)`, "g"), "fleet/N") : text;

const textOf = (stores, of) => stores.length > 1 ? general(of(stores[0]), stores[0]) : of(stores[0]);

/** Returns the leader's advice, or general advice if it has none. */
function actionOf(store, data) {
  if (store.action) return store.action;
  if (store.state === "serving") return undefined;
  if (!data.settled) return "Wait until the workers have reported to the new leader";
  if (store.state === "restoring") return "Wait until it is restored";
  const lost = [store.primary, ...store.replicas.map(replica => replica.node)].filter(node => node && !data.workers.some(worker => worker.node === node && worker.live));
  if (store.state !== "degraded") return lost.length > 0 ? `Start ${lost.join(" or ")} again` : `Check the log of ${store.primary ?? "the leader"}`;
  return data.workers.filter(worker => worker.live && !worker.leaving).length <= store.wanted
    ? lost.length > 0 ? `Start ${lost.join(" or ")} again, or add a worker` : "Add a worker"
    : "Wait until the fleet has rebuilt the replicas";
}

const lowDisks = data => data.workers.filter(worker => worker.live && worker.freeBytes < lowDiskBytes)
  .map(worker => ({ level: Level.warning, text: `${worker.node} has only ${bytes(worker.freeBytes)} of free disk`, action: "Free some space, or add a worker" }));

const worstFirst = (one, other) => other.level - one.level;

/** Returns each problem with its cause and the action that it needs, the most severe first. Stores with the same problem share one. */
export function problems(data) {
  const troubled = allStores(data).filter(store => store.state !== "serving" || store.problem);
  return [
    ...groups(troubled, store => [isPartition(store), store.state, general(store.problem, store), general(actionOf(store, data), store)]).map(stores => ({
      level: levelOf(stores[0], data),
      text: stores[0].state === "serving" ? subject(stores) : `${subject(stores)} ${predicate(stores)}`,
      why: textOf(stores, store => store.problem),
      action: textOf(stores, store => actionOf(store, data)),
    })),
    ...lowDisks(data),
  ].sort(worstFirst);
}

/** Returns one line for each kind of move in progress. */
export const moves = data => groups(allStores(data).filter(store => store.move), store => [isPartition(store), general(store.move, store)])
  .map(stores => `${subject(stores)}: ${textOf(stores, store => store.move)}`);

/** Returns the workers that have data or can get some, each with its stores and the longest lag of its replicas. */
export function holders(data) {
  const rows = new Map(data.workers.map(worker => [worker.node, { ...worker, held: [] }]));
  const hold = (node, held) => (rows.get(node) ?? rows.set(node, { node, live: false, held: [] }).get(node)).held.push(held);
  for (const store of allStores(data)) if (store.primary) hold(store.primary, { store });
  for (const store of allStores(data)) for (const replica of store.replicas) hold(replica.node, { store, replica });
  return [...rows.values()].filter(row => row.live || row.held.length > 0).map(row => ({
    ...row,
    state: !row.live ? "offline" : row.leaving ? "leaving" : "up",
    level: !row.live ? Level.trouble : row.leaving ? Level.warning : Level.fact,
    isDiskLow: row.freeBytes < lowDiskBytes,
    partitions: row.held.filter(held => isPartition(held.store)),
    localStores: row.held.filter(held => !isPartition(held.store)),
    lag: row.held.map(held => held.replica).filter(replica => replica?.behind > 0).sort((one, other) => other.behindMs - one.behindMs)[0],
  })).sort((one, other) => worstFirst(one, other) || compareNames(one.node, other.node));
}

/** Returns the severity of a store on one worker: its state on the primary, and whether a replica is usable. */
export const levelOfHeld = ({ store, replica }, data) => !replica ? levelOf(store, data)
  : !replica.there || !replica.counts || replica.behindMs >= notableLagMs ? Level.warning : Level.fact;

export const describeLag = replica => `${count(replica.behind, "record")}, ${duration(replica.behindMs)}`;

export function describeReplica(replica) {
  const notes = [!replica.there && "offline", !replica.counts && "not in sync", replica.behind > 0 && `${describeLag(replica)} behind`].filter(Boolean);
  return notes.length > 0 ? `${replica.node} (${notes.join(", ")})` : replica.node;
}

/** Returns the age of the last backup. The clocks of browser and leader may differ slightly. */
export const backupAge = (data, now) => data.partial ? "unknown" : data.lastBackup == null ? "never" : `${duration(Math.max(0, now - data.lastBackup))} ago`;
