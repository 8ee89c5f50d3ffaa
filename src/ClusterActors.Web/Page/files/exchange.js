// The action that has one worker send a text or store entries to another.
import { post } from "./api.js";
import { serverPath } from "./commands.js";
import { count, isLost, Level } from "./fleet.js";

const options = { content: "--content", prefix: "--data", keys: "--keys" };
const titles = { content: "Text", prefix: "Prefix (empty for all)", keys: "Keys, separated by commas" };

const receivers = (node, rows) => rows.filter(server => server.isWorker && !server.isApplication && !isLost(server) && server.node !== node);

// The server takes a space for part of a key. Such a key can still be written with %20.
const valueOf = ({ what, value }) => what === "keys" ? value.split(",").map(key => key.trim()).filter(Boolean).join() : value;

/** @param quoted Quotes an argument for a shell. */
export const exchangeAction = quoted => ({
  name: "exchange", title: "Send data", verb: "Send", applies: (server, rows) => !server.isApplication && receivers(server.node, rows).length > 0,
  explain: "Makes this worker send a text to the handler of another worker, or copy entries of its local store there.",
  fields: (node, rows, { what = "content" }) => [
    { name: "to", title: "To", options: receivers(node, rows).map(server => [server.node, server.node]) },
    { name: "what", title: "What", options: [["content", "a text"], ["prefix", "entries by prefix"], ["keys", "entries by key"]] },
    { name: "value", title: titles[what], required: what !== "prefix" },
  ],
  warning: (_, { to, what }) => what !== "content" && `This overwrites the entries of ${to} that have the same keys.`,
  line: (node, values) => `exchange ${node} ${quoted(values.to)} ${options[values.what]} ${quoted(valueOf(values))}`,
  async send({ node, values, sendCommand, report }) {
    const order = { command: "exchange", to: values.to, [values.what]: valueOf(values) };
    if (values.what === "content") return sendCommand(node, order);

    // Each command transfers for about a second. Copying entries again does no harm, so it needs no seq.
    const total = { entries: 0, missing: [] };
    for (let reply; ;) {
      reply = await post(serverPath(node, "commands"), { ...order, position: reply?.after }).catch(error => {
        throw total.entries === 0 ? error : new Error(`Stopped after ${count(total.entries, "entry", "entries")}. You can send them again: ${error.message}`);
      });
      total.entries += reply.entries;
      total.missing.push(...reply.missing ?? []);
      if (!reply.more || !report(`Sent ${count(total.entries, "entry", "entries")} so far. Closing this dialog stops the transfer.`)) return total;
    }
  },
  level: ({ missing }) => missing?.length > 0 ? Level.warning : Level.fact,
  describe: ({ content, entries, missing }, _, { to }) => entries === undefined ? content ? `${to} replied: ${content}` : `${to} has received the text.`
    : `Sent ${count(entries, "entry", "entries")} to ${to}.${missing.length > 0 ? ` These keys have no entry: ${missing.join(", ")}` : ""}`,
});
