// A minimal SignalR client, so that this project needs no npm. It has only WebSockets and JSON.
// For other transports, streams and tokens, use Microsoft's package @microsoft/signalr instead.
const separator = "\x1e";
const [invocation, completion, ping] = [1, 3, 6];

/** Connects to a hub, and again whenever the connection is lost. The hub can call the functions in `methods`. */
export function connect(path, methods, { onconnected, onlost }) {
  const pending = new Map();
  let socket, lastId = 0;

  const send = message => socket.send(JSON.stringify(message) + separator);

  function receive(message) {
    if (message.type === ping) {
      send({ type: ping });
    } else if (message.type === invocation) {
      methods[message.target]?.(...message.arguments);
    } else if (message.type === completion) {
      const { resolve, reject } = pending.get(message.invocationId);
      pending.delete(message.invocationId);
      if (message.error) reject(new Error(message.error));
      else resolve(message.result);
    }
  }

  function open() {
    socket = new WebSocket(new URL(path, location.href.replace(/^http/, "ws").replace(/#.*/, "")));
    socket.onopen = () => {
      send({ protocol: "json", version: 1 });
      onconnected();
    };
    socket.onmessage = event => event.data.split(separator).filter(Boolean).forEach(part => receive(JSON.parse(part)));
    socket.onclose = () => {
      pending.forEach(({ reject }) => reject(new Error("The connection was lost.")));
      pending.clear();
      onlost();
      // A random delay keeps the clients of a lost instance from all returning at the same moment.
      setTimeout(open, 500 + Math.random() * 1500);
    };
  }

  open();
  return {
    invoke: (target, ...args) => new Promise((resolve, reject) => {
      if (socket.readyState !== WebSocket.OPEN) return reject(new Error("There is no connection."));
      const invocationId = String(++lastId);
      pending.set(invocationId, { resolve, reject });
      send({ type: invocation, invocationId, target, arguments: args });
    }),
    reconnect: () => socket.close(),
  };
}
