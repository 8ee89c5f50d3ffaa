// The client for api/v1, which replies with JSON, or with problem details (RFC 9457) for errors.

const root = new URL("api/v1/", document.baseURI);

// Longer than the server waits for the fleet. A connection that has gone silent would never fail.
const timeoutMs = 60000;

/** An error response, or status 0 if the server is unreachable. */
export class ApiError extends Error {
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

const denials = new EventTarget();

/** Calls a function whenever the server denies access. Returns a function that unsubscribes. */
export function onDenied(listener) {
  denials.addEventListener("denied", listener);
  return () => denials.removeEventListener("denied", listener);
}

async function request(method, path, body) {
  let response, text;
  try {
    response = await fetch(new URL(path, root), {
      method, redirect: "manual", headers: body === undefined ? {} : { "Content-Type": "application/json" },
      body: body === undefined ? undefined : JSON.stringify(body), signal: AbortSignal.timeout(timeoutMs),
    });
    text = await response.text();
  } catch {
    throw new ApiError(0, "The dashboard server is not responding.");
  }

  // The API never redirects. A login in front of it does, to its sign-in page.
  const status = response.type === "opaqueredirect" ? 401 : response.status;
  if ((status === 401 || status === 403) && path !== "session") denials.dispatchEvent(new Event("denied"));
  let content;
  try {
    content = text ? JSON.parse(text) : undefined;
  } catch {
    // A proxy may reply with its own HTML page.
  }

  if (!response.ok) throw new ApiError(status, content?.detail ?? content?.title ?? `The server returned status ${status}.`);
  return content;
}

export const get = path => request("GET", path);
export const post = (path, body) => request("POST", path, body);
export const remove = path => request("DELETE", path);

/**
 * Subscribes to the fleet, and reconnects when the connection is lost.
 * @param onFleet Called with each view.
 * @param onState Called with "open", with "lost" or "old" after 4 s without a usable view, or with "unknown" and a reason if no manager replies.
 * @param onFailure Called with the error if a view cannot be read or applied.
 * @param onEnd Called when a stream ends or is refused. The server checks the session for each stream, and ends the stream with it.
 * @returns A function that unsubscribes.
 */
export function watch(onFleet, onState, onFailure, onEnd) {
  let source, silence, retry;

  // A hung server keeps its connection open but sends nothing.
  const resetSilence = () => {
    clearTimeout(silence);
    silence = setTimeout(() => onState("lost"), 4000);
  };
  const open = () => {
    source = new EventSource(new URL("stream", root));
    source.addEventListener("fleet", event => {
      try {
        const fleet = JSON.parse(event.data);
        resetSilence();
        onState("open");
        onFleet(fleet);
      } catch (error) {
        onFailure(error);
      }
    });
    source.addEventListener("lost", event => {
      resetSilence();
      onState("unknown", JSON.parse(event.data).detail);
    });

    source.onerror = () => {
      onEnd();

      // The browser reconnects by itself, except after an error response.
      if (source.readyState === EventSource.CLOSED) retry = setTimeout(open, 2000);
    };
  };
  resetSilence();
  open();
  return () => {
    clearTimeout(retry);
    clearTimeout(silence);
    source.close();
  };
}
