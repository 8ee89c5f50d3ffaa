// The sign-in form. Viewers and operators enter the content of a secret file.
import { html, useEffect, useRef, useState } from "./lib/preact.js";
import { post } from "./api.js";

export function SignIn({ isDialog, onDone, onEnd }) {
  const [notice, setNotice] = useState();
  const dialog = useRef();
  useEffect(() => isDialog && dialog.current.showModal(), []);
  const send = async event => {
    event.preventDefault();
    try {
      const { name, secret } = Object.fromEntries(new FormData(event.target));
      await post("session", { name: name.trim(), secret: secret.trim() });
      onDone();
    } catch (error) {
      setNotice(error.message);
    }
  };
  const form = html`<form onSubmit=${send}>
    <h2>Sign in</h2>
    <label>Your name (for the audit log)<input name="name" autocomplete="username" maxlength="40"/></label>
    <label>Secret (content of the fleet, operator or viewer secret file)
      <input name="secret" type="password" autocomplete="current-password" required/></label>
    ${notice && html`<p class="notice level-2" role="alert">${notice}</p>`}
    <div class="row">${isDialog && html`<button type="button" onClick=${onEnd}>Cancel</button>`}<button class="first">Sign in</button></div>
  </form>`;
  return isDialog ? html`<dialog ref=${dialog} onClose=${onEnd}>${form}</dialog>` : html`<section class="card">${form}</section>`;
}
