// The sign-in form. Viewers and operators enter the content of a secret file.
import { html, useEffect, useRef, useState } from "./lib/preact.js";
import { post } from "./api.js";

const usedLink = "#used-link";

/** @param hasEnded Whether the user's session has ended by itself. */
export function SignIn({ isDialog, hasEnded, onDone, onEnd }) {
  const [notice, setNotice] = useState();
  const dialog = useRef();
  useEffect(() => isDialog && dialog.current.showModal(), []);
  const send = async event => {
    event.preventDefault();
    try {
      const { name, secret } = Object.fromEntries(new FormData(event.target));
      await post("session", { name: name.trim(), secret: secret.trim() });
      if (location.hash === usedLink) history.replaceState(null, "", location.pathname);
      onDone();
    } catch (error) {
      setNotice(error.message);
    }
  };
  const form = html`<form onSubmit=${send}>
    <h2>Sign in</h2>
    ${hasEnded ? html`<p class="notice level-1" role="alert">Your session has ended.</p>` : location.hash === usedLink
      && html`<p class="notice level-1" role="alert">This link is invalid or has already been used. Sign in with the secret, or restart the dashboard for a new link.</p>`}
    <label>Your name (for the audit log)<input name="name" autocomplete="username" maxlength="40"/></label>
    <label>Secret (content of the fleet, operator or viewer secret file)
      <input name="secret" type="password" autocomplete="current-password" required/></label>
    ${notice && html`<p class="notice level-2" role="alert">${notice}</p>`}
    <div class="row">${isDialog && html`<button type="button" onClick=${onEnd}>Cancel</button>`}<button class="first">Sign in</button></div>
  </form>`;
  return isDialog ? html`<dialog ref=${dialog} onClose=${onEnd}>${form}</dialog>` : html`<section class="card signin">${form}</section>`;
}

/** The way back to the login of an application or a proxy, which redirects a request for the page. */
export const ExternalSignIn = () => html`<section class="card signin"><form onSubmit=${event => (event.preventDefault(), location.reload())}>
  <h2>Sign in</h2>
  <p class="notice level-1" role="alert">Your session has ended.</p>
  <div class="row"><button class="first">Sign in again</button></div>
</form></section>`;
