// Who the user is. The server decides that for each request, so the page asks again at each sign that it may have changed.
import { useEffect, useRef, useState } from "./lib/preact.js";
import { get, onDenied, remove } from "./api.js";

const retryMs = 3000;

/** The session after the login of an application or a proxy has ended. Only that login can start a new one. */
const external = { maySee: false, isExternal: true };

/**
 * Keeps the session current.
 * @returns The "session", "hasEnded" if it ended without a sign-out in this tab, the number of "losses" of rights, "why" until
 * the first reply, and the functions "check" and "signOut", which rejects if it fails.
 */
export function useSession() {
  const [known, setKnown] = useState({ losses: 0 });
  const own = useRef({ round: 0 }).current;
  const apply = session => setKnown(known => {
    if (JSON.stringify(session) === JSON.stringify(known.session)) return known;
    const isLoss = Boolean(session.isExternal || known.session?.signedIn && !session.signedIn);
    const hasLess = isLoss || known.session?.maySteer && !session.maySteer;
    return { session, hasEnded: isLoss && !own.isSigningOut, losses: known.losses + (hasLess ? 1 : 0) };
  });
  const check = async () => {
    const round = ++own.round;
    clearTimeout(own.retry);
    const { session, error } = await get("session").then(session => ({ session }), error => ({ error }));
    if (round !== own.round) return;
    if (session) {
      own.hasSession = true;
      apply(session);
    } else if (error.status === 401 || error.status === 403 && own.hasSession) {
      apply(external);
    } else {
      setKnown(known => known.session ? known : { ...known, why: error.message });
      own.retry = setTimeout(check, retryMs);
    }
  };
  const signOut = async () => {
    own.isSigningOut = true;
    try {
      await remove("session");
    } catch (error) {
      own.isSigningOut = false;
      throw error;
    } finally {
      check();
    }
  };
  useEffect(() => {
    check();
    return onDenied(check);
  }, []);
  useEffect(() => {
    own.isSigningOut = false;
  }, [known.session]);
  return { ...known, check, signOut };
}
