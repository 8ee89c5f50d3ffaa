// Keeps the reply of a route current, and notices when it is not.
import { useEffect, useState } from "./lib/preact.js";
import { get } from "./api.js";

const pollMs = 2000;
const staleMs = 6000;

/**
 * Requests a path repeatedly, unless it is empty.
 * @param silence The value of "why" while a request takes too long.
 * @param delayMs The wait before the first request for a path.
 * @param intervalOf Returns the milliseconds until the next request, given the last reply.
 * @returns The last "reply" and its time "at", the same of the one "before", "why" while the reply is stale, and "reload".
 */
export function usePoll(path, { silence = "The fleet is not responding.", delayMs = 0, intervalOf = () => pollMs } = {}) {
  const [known, setKnown] = useState({});
  const [round, setRound] = useState(0);
  useEffect(() => {
    if (!path) return;
    let ended, last;
    const fail = why => ended || setKnown(known => ({ ...known.path === path && known, path, why }));
    const poll = async () => {
      const slow = setTimeout(() => fail(silence), staleMs);
      try {
        const before = last;
        last = { reply: await get(path), at: Date.now() };
        if (!ended) setKnown({ path, ...last, before });
      } catch (error) {
        fail(error.message);
      }

      clearTimeout(slow);
      if (!ended) timer = setTimeout(poll, last ? intervalOf(last.reply) : pollMs);
    };
    let timer = setTimeout(poll, delayMs);
    return () => {
      ended = true;
      clearTimeout(timer);
    };
  }, [path, round]);
  return { ...known.path === path && known, reload: () => setRound(round + 1) };
}
