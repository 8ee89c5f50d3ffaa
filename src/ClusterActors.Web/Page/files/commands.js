// Sends commands to workers so that a second press cannot run one twice. It uses no DOM.

// crypto.randomUUID needs HTTPS.
const newSeq = () => [...crypto.getRandomValues(new Uint32Array(3))].map(part => part.toString(36)).join("-");

// The worker itself has refused, and would repeat that reply for the same seq.
const refusals = [400, 409];

export const serverPath = (node, rest) => `servers/${encodeURIComponent(node)}/${rest}`;

/** Returns a function that posts a command. Until the outcome of the last command is known, the same command keeps its seq. */
export function commandSender(post) {
  let open;
  return async (node, command, route = "commands") => {
    const text = JSON.stringify([node, command, route]);
    if (open?.text !== text) open = { text, seq: newSeq() };
    try {
      const reply = await post(serverPath(node, route), { ...command, seq: open.seq });
      open = undefined;
      return reply;
    } catch (error) {
      if (refusals.includes(error.status)) open = undefined;
      throw error.status === 0 || error.status >= 500 ? new Error(`${error.message.replace(/\.$/, "")}. Press again to get the outcome. The command does not run twice.`) : error;
    }
  };
}
