// The failure of the user's last command in a panel.
import { useEffect, useState } from "./lib/preact.js";

const shownMs = 15000;

/** Returns the message of the last failure, which expires, and a function that awaits a command and records its outcome. */
export function useFailure() {
  const [failure, setFailure] = useState();
  useEffect(() => {
    const timer = failure && setTimeout(() => setFailure(), shownMs);
    return () => clearTimeout(timer);
  }, [failure]);
  const attempt = command => {
    setFailure();
    return command.catch(setFailure);
  };
  return [failure?.message, attempt];
}
