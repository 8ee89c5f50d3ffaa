// The actions on a server. Each dialog also shows the equivalent command line.
import { html, useEffect, useRef, useState } from "./lib/preact.js";
import { get, post } from "./api.js";
import { commandSender, serverPath } from "./commands.js";
import { exchangeAction } from "./exchange.js";
import { count, isLost, Level } from "./fleet.js";
import { scrubAction } from "./scrub.js";

const useCommands = () => useState(() => commandSender(post))[0];
const quoted = text => /^[\w.:@%+/-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
const integerField = (name, title, value, max = 65535) => ({ name, title, type: "number", min: 1, max, step: 1, value, required: true });

// A move takes at most a week.
const secondsField = integerField("over", "Seconds", 60, 604800);

const roomBeside = (server, rows) => rows.filter(other => other.isWorker && other.state === "up" && other !== server)
  .reduce((room, other) => room + (other.maxClientCount ?? Infinity) - other.clientCount, 0);

const lacksRoom = (server, rows) => roomBeside(server, rows) < server?.clientCount && "The other workers do not have room for these clients.";

const hubsOnDrain = "Its hub clients are disconnected and told to reconnect, unless you have turned MoveClientsOnDrain off.";

// The number of workers that a search asks at the same time.
const searchBatch = 4;

// warning: describes the effect on clients, and makes the dialog ask for confirmation.
const actions = [
  {
    name: "drain", title: "Drain", applies: server => server.stateText !== "draining",
    explain: server => server?.isApplication
      ? `This instance refuses new hub connections. ${hubsOnDrain} Its rooms keep running.`
      : `Stops sending new clients to this server. The clients of its handler stay connected. ${hubsOnDrain}`,
    warning: (server, _, rows) => server?.isApplication && lacksRoom(server, rows),
    line: node => `drain ${node}`, send: ({ node, sendCommand }) => sendCommand(node, { command: "drain" }),
  },
  {
    name: "move", title: "Move clients", applies: server => server.movable != null && server.clientCount > 0,
    explain: "Drains this server, and closes its clients gradually so that they reconnect to other workers.",
    fields: [secondsField],
    warning: (server, _, rows) => lacksRoom(server, rows),
    line: (node, { over }) => `drain ${node} --over ${over}s`,
    send: ({ node, values: { over }, sendCommand }) => sendCommand(node, { command: "drain", over: Number(over) }),
    describe: reply => `Moving ${count(Number(reply.after), "client")}.`,
  },
  {
    name: "undrain", title: "Undrain", applies: server => server.stateText === "draining",
    explain: "Sends new clients to this server again.",
    line: node => `undrain ${node}`, send: ({ node, sendCommand }) => sendCommand(node, { command: "undrain" }),
  },
  {
    name: "workers", title: "Worker threads", explain: "The threads that run your handler. A removed thread finishes its work first.",
    fields: [{ name: "what", title: "Action", options: [["add-workers", "add"], ["remove-workers", "remove"]] }, integerField("value", "Count", 1)],
    line: (node, { what, value }) => `command ${node} ${what} ${value}`,
    send: ({ node, values: { what, value }, sendCommand }) => sendCommand(node, { command: what, count: Number(value) }),
  },
  {
    name: "reader-writers", title: "Event loops", explain: "The threads that read from and write to clients. The clients of a removed loop move to another one.",
    fields: [{ name: "what", title: "Action", options: [["add-reader-writers", "add"], ["remove-reader-writers", "remove"]] }, integerField("value", "Count", 1)],
    line: (node, { what, value }) => `command ${node} ${what} ${value}`,
    send: ({ node, values: { what, value }, sendCommand }) => sendCommand(node, { command: what, count: Number(value) }),
  },
  {
    name: "ports", title: "Ports", applies: server => !server.isApplication,
    explain: "The ports that clients connect to. Closing a port keeps its existing connections.",
    fields: [{ name: "what", title: "Action", options: [["open-port", "open"], ["close-port", "close"]] }, integerField("value", "Port")],
    warning: (_, { what }) => what === "close-port" && "Clients that know only this port will not be able to connect.",
    line: (node, { what, value }) => `command ${node} ${what} ${value}`,
    send: ({ node, values: { what, value }, sendCommand }) => sendCommand(node, { command: what, port: Number(value) }),
  },
  scrubAction,
  exchangeAction(quoted),
  {
    name: "handover", title: "Make leader", isFor: server => server.role !== 1,
    explain: "Makes this server the leader of the fleet. Clients are not affected. With fewer than three voters, it still needs the vote of the old leader.",
    line: node => `handover ${node}`, send: ({ node }) => post("authority", { node }),
  },
];

const clientList = { name: "clients", title: "Clients", isClientList: true };

const findClients = { ...clientList, title: "Find clients" };

const rebalance = {
  name: "rebalance", title: "Rebalance", explain: "Closes the surplus clients of the fullest workers gradually, so that they reconnect to the emptiest.",
  fields: [secondsField, integerField("within", "Allowed distance from a worker's share, in %", 10, 100)],
  line: (_, { over, within }) => `rebalance --over ${over}s --within ${within}%`,
  send: ({ values: { over, within } }) => post("rebalance", { over: Number(over), within: Number(within) }),
  describe: ({ balanced, shares }) => {
    const moves = shares.reduce((sum, worker) => sum + worker.move, 0);
    return balanced ? "The workers are already balanced." : moves > 0 ? `Moving ${count(moves, "client")}.`
      : "No client can move. A client stays if it has a key or an origin, or did not ask a manager.";
  },
};

/** Returns the actions on the whole fleet. */
export const fleetActions = isStandalone => isStandalone ? [findClients] : [findClients, rebalance];

/** Returns the actions that apply to a server in its current state. */
export const actionsFor = (server, rows, isStandalone) => isLost(server) ? []
  : isStandalone ? [clientList]
  : [
    ...actions.filter(action => (action.isFor ? action.isFor(server) : server.isWorker) && (action.applies?.(server, rows) ?? true)),
    ...(server.isWorker ? [clientList] : []),
  ];

/** The dialog of an action. */
export function ActionDialog({ action, node, rows, isStandalone, onEnd }) {
  const dialog = useRef();
  useEffect(() => dialog.current.showModal(), []);
  return html`<dialog ref=${dialog} onClose=${onEnd} aria-labelledby="act">
    ${action.isClientList ? html`<${Clients} node=${node} rows=${rows} isStandalone=${isStandalone} onEnd=${onEnd}/>` : html`<${CommandForm} action=${action} node=${node} rows=${rows} onEnd=${onEnd}/>`}
  </dialog>`;
}

function CommandForm({ action, node, rows, onEnd }) {
  const fieldsFor = values => typeof action.fields === "function" ? action.fields(node, rows, values) : action.fields;
  const [values, setValues] = useState(() => Object.fromEntries((fieldsFor({}) ?? []).map(field => [field.name, field.options?.[0]?.[0] ?? field.value ?? ""])));
  const [notice, setNotice] = useState();
  const [isBusy, setIsBusy] = useState(false);
  const [isConfirming, setIsConfirming] = useState(false);
  const form = useRef();
  const sendCommand = useCommands();
  const fields = fieldsFor(values);
  const server = rows.find(row => row.node === node);
  const warning = action.warning?.(server, values, rows);
  const chosen = fields?.[0].options?.find(([value]) => value === values.what)?.[1];
  const verb = action.verb ?? (chosen ? chosen[0].toUpperCase() + chosen.slice(1) : action.title);
  const change = (name, value) => {
    setValues(values => ({ ...values, [name]: value }));
    setIsConfirming(false);
    setNotice();
  };

  // Returns whether the dialog is still open.
  const report = text => {
    setNotice({ level: Level.fact, text });
    return Boolean(form.current);
  };
  const send = async event => {
    event.preventDefault();
    setNotice();
    if (warning && !isConfirming) {
      setIsConfirming(true);
      return;
    }

    setIsBusy(true);
    setIsConfirming(false);
    try {
      const reply = await action.send({ node, values, sendCommand, report });
      setNotice({ level: action.level?.(reply) ?? Level.fact, text: (action.describe ?? describeResult)(reply, action, values) });
    } catch (error) {
      setNotice({ level: Level.trouble, text: error.message });
    }

    setIsBusy(false);
  };
  return html`<form ref=${form} onSubmit=${send}>
    <h2 id="act">${action.title}${node && `: ${node}`}</h2>
    <p>${typeof action.explain === "function" ? action.explain(server) : action.explain}</p>
    ${fields && html`<div class="fields">${fields.map(field => html`<label>${field.title}${field.options
      ? html`<select value=${values[field.name]} onChange=${event => change(field.name, event.target.value)}>${field.options.map(([value, title]) => html`<option value=${value}>${title}</option>`)}</select>`
      : html`<input ...${field} title="" value=${values[field.name]} onInput=${event => change(field.name, event.target.value)}/>`}</label>`)}</div>`}
    <p class="quiet">Command line: <code>clusteractors ${action.line(node && quoted(node), values)}</code></p>
    ${isConfirming && html`<p class="notice level-1" role="alert">${warning} Press again to confirm.</p>`}
    ${notice && html`<p class="notice level-${notice.level}" role="status">${notice.text}</p>`}
    <div class="row"><button type="button" onClick=${onEnd}>Close</button><button class=${isConfirming ? "danger" : "first"} disabled=${isBusy}>${isConfirming ? `Yes, ${verb.toLowerCase()}` : verb}</button></div>
  </form>`;
}

const describeResult = (reply, action) => {
  const change = action.fields && reply?.before !== undefined && reply?.after !== undefined ? `: changed from ${[reply.before].flat().join(", ") || "none"} to ${[reply.after].flat().join(", ") || "none"}` : "";
  return `Done${change}.${reply?.kept === 0 ? " The change could not be saved, so a restart reverts it." : ""}`;
};

/** Asks each worker for its matching clients. A worker that fails is named, and does not hide the others. */
async function search(nodes, filter) {
  const found = { count: 0, more: false, clients: [], errors: [] };
  for (let first = 0; first < nodes.length; first += searchBatch) {
    await Promise.all(nodes.slice(first, first + searchBatch).map(node => get(`${serverPath(node, "clients")}?${filter}`).then(page => {
      found.count += page.count;
      found.more ||= page.more;
      found.clients.push(...page.clients.map(client => ({ ...client, node })));
    }, error => found.errors.push(`${node}: ${error.message}`))));
  }

  found.clients.sort((one, other) => one.since - other.since);
  return found;
}

/** The server searches by IP address, but the list shows each with its port: 10.0.0.7:50123 or [::1]:50123. */
const withoutPort = address => address.replace(/^(?:([\d.]+)|\[(.+)\]):\d+$/, "$1$2");

/** The clients of one worker, or without a node those of the fleet. */
function Clients({ node, rows, isStandalone, onEnd }) {
  const [found, setFound] = useState();
  const [notice, setNotice] = useState();
  const [selected, setSelected] = useState();
  const form = useRef();
  const sendCommand = useCommands();
  const find = async outcome => {
    const { address, user } = form.current.elements;
    address.value = withoutPort(address.value.trim());
    user.value = user.value.trim();
    const filter = new URLSearchParams([...new FormData(form.current)].filter(([, value]) => value));
    if (!node && filter.size === 0) return setNotice({ level: Level.warning, text: "Enter an address or a user." });
    const result = await search(node ? [node] : rows.filter(server => server.isWorker && !isLost(server)).map(server => server.node), filter);
    setFound(result);
    setNotice(result.errors.length > 0 ? { level: Level.trouble, text: [outcome?.text, ...result.errors].filter(Boolean).join(" ") } : outcome);
  };
  const close = async client => {
    try {
      await sendCommand(client.node, { client: client.id }, "disconnect");
      const outcome = { level: Level.fact, text: `Disconnected ${client.user ?? client.address}.` };
      setNotice(outcome);
      setSelected();
      if (form.current) await find(outcome);
    } catch (error) {
      setNotice({ level: Level.trouble, text: error.message });
    }
  };
  useEffect(() => void (node && find()), []);
  return html`<form ref=${form} onSubmit=${event => (event.preventDefault(), find())}>
    <h2 id="act">Clients of ${node ?? "all workers"}</h2>
    <div class="fields">
      <label>Address<input name="address" placeholder="any"/></label>
      <label>User<input name="user" placeholder="any"/></label>
      <button class="first">Find</button>
    </div>
    ${found && (found.count > 0 || found.errors.length === 0)
      && html`<p class="quiet">${found.errors.length > 0 && "At least "}${count(found.count, "client")}${found.more ? `, showing the newest ${found.clients.length}` : ""}</p>`}
    ${found?.clients.length > 0 && html`<div class="clients"><table>
      <thead><tr>${!node && html`<th>Worker</th>`}<th>Address</th><th>User</th><th></th></tr></thead>
      <tbody>${found.clients.map(client => html`<tr key=${`${client.node} ${client.id}`}>${!node && html`<td>${client.node}</td>`}<td>${client.address}</td><td>${client.user ?? "–"}</td>
        <td class="right">${selected === client
          ? html`<button type="button" class="danger" onClick=${() => close(client)}>Yes, disconnect</button>`
          : html`<button type="button" onClick=${() => (setSelected(client), setNotice())}>Disconnect …</button>`}</td></tr>`)}</tbody>
    </table></div>`}
    ${!isStandalone && html`<p class="quiet">Command line: <code>clusteractors clients ${quoted(selected?.node ?? node ?? "NODE")}</code> and <code>clusteractors disconnect ${quoted(selected?.node ?? node ?? "NODE")} ${selected?.id ?? "CLIENT"}</code></p>`}
    ${notice && html`<p class="notice level-${notice.level}" role="status">${notice.text}</p>`}
    <div class="row"><button type="button" onClick=${onEnd}>Done</button></div>
  </form>`;
}
