// Sends commands to workers so that a second press cannot run one twice. It uses no DOM.

// crypto.randomUUID needs HTTPS.
const newSeq = () => [...crypto.getRandomValues(new Uint32Array(3))].map(part => part.toString(36)).join("-");

// The worker itself has refused, and would repeat that reply for the same seq.
const refusals = [400, 409];

export const serverPath = (node, rest) => `servers/${encodeURIComponent(node)}/${rest}`;

/**
 * Returns a function that posts a command to a path. Until the outcome of the last command is known, the same command keeps its seq.
 * Its member "repeats" takes the same arguments, and tells whether that is so.
 */
export function withSeq(post) {
  let open;
  const repeats = (path, command) => open?.text === JSON.stringify([path, command]);
  const send = async (path, command) => {
    if (!repeats(path, command)) open = { text: JSON.stringify([path, command]), seq: newSeq() };
    try {
      const reply = await post(path, { ...command, seq: open.seq });
      open = undefined;
      return reply;
    } catch (error) {
      if (refusals.includes(error.status)) open = undefined;
      throw error.status === 0 || error.status >= 500 ? new Error(`${error.message.replace(/\.$/, "")}. Press again to get the outcome. The command does not run twice.`) : error;
    }
  };
  return Object.assign(send, { repeats });
}

/** Returns a function that posts a command to a server. */
export function commandSender(post) {
  const send = withSeq(post);
  return (node, command, route = "commands") => send(serverPath(node, route), command);
}
