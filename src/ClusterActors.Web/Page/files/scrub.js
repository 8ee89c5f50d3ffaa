// The action that compares the replicas of a worker's local store with it, and reports what it has found.
import { get, post } from "./api.js";
import { serverPath } from "./commands.js";
import { count, isLost, Level, number } from "./fleet.js";

const pollMs = 500;

// How long a check that has begun can be missing from the worker's reports.
const idleMs = 10000;

const ownStore = server => server?.origins?.find(store => store.origin === server.node && (store.owner ?? server.node) === server.node);

export const scrubAction = {
  name: "scrub", title: "Check data", applies: ownStore,
  explain: "Compares the replicas of this worker's local store with it, and repairs them. Clients are not interrupted.",
  line: node => `backup scrub ${node}`,

  // A second check does no harm, so it needs no seq.
  async send({ node, report }) {
    const sentAt = performance.now();
    await post(serverPath(node, "commands"), { command: "scrub" });
    for (let seenAt = performance.now(), done = 0; report(`Checking. ${number.format(done)} entries are compared so far.`);) {
      await new Promise(resolve => setTimeout(resolve, pollMs));
      const server = (await get("fleet")).nodes.find(other => other.node === node);
      const store = ownStore(server);
      const now = performance.now();
      if (!store || isLost(server) || now - seenAt > idleMs) throw new Error(`${node} has not reported the result of the check. ${store?.why ?? ""}`);
      if (store.scrubbed + server.lastReport <= now - sentAt) return store;
      if (store.done != null) [seenAt, done] = [now, store.done];
    }

    return {};
  },
  level: store => store.repaired > 0 || inSync(store).length === 0 ? Level.warning : Level.fact,
  describe: store => store.repaired > 0 ? `Found ${count(store.repaired, "damaged replica")}. The fleet rebuilds what is damaged.`
    : inSync(store).length === 0 ? "The store has no replica in sync, so nothing was compared."
    : `Found no difference on ${inSync(store).join(", ")}.`,
};

const inSync = ({ copies = [] }) => copies.filter(replica => replica.there && replica.counts).map(replica => replica.node);
