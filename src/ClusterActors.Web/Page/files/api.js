// The client for api/v1, which replies with JSON, or with problem details (RFC 9457) for errors.

const root = new URL("api/v1/", document.baseURI);

/** An error response, or status 0 if the server is unreachable. */
export class ApiError extends Error {
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

async function request(method, path, body) {
  let response;
  try {
    response = await fetch(new URL(path, root), {
      method, headers: body === undefined ? {} : { "Content-Type": "application/json" },
      body: body === undefined ? undefined : JSON.stringify(body),
    });
  } catch {
    throw new ApiError(0, "The dashboard server is not responding.");
  }

  const text = await response.text();
  let content;
  try {
    content = text ? JSON.parse(text) : undefined;
  } catch {
    // A proxy may reply with its own HTML page.
  }

  if (!response.ok) throw new ApiError(response.status, content?.detail ?? content?.title ?? `The server returned status ${response.status}.`);
  return content;
}

export const get = path => request("GET", path);
export const post = (path, body) => request("POST", path, body);
export const remove = path => request("DELETE", path);

/**
 * Subscribes to the fleet, and reconnects when the connection is lost.
 * @param onFleet Called with each view.
 * @param onState Called with "open", with "lost" after 4 s of silence, or with "unknown" and a reason if no manager replies.
 * @param onFailure Called with the error if a view cannot be read or applied.
 * @returns A function that unsubscribes.
 */
export function watch(onFleet, onState, onFailure) {
  let source, silence;
  let ended = false;

  // A hung server keeps its connection open but sends nothing.
  const resetSilence = () => {
    clearTimeout(silence);
    silence = setTimeout(() => onState("lost"), 4000);
  };
  const open = () => {
    source = new EventSource(new URL("stream", root));
    source.addEventListener("fleet", event => {
      resetSilence();
      onState("open");
      try {
        onFleet(JSON.parse(event.data));
      } catch (error) {
        onFailure(error);
      }
    });
    source.addEventListener("lost", event => {
      resetSilence();
      onState("unknown", JSON.parse(event.data).detail);
    });

    // The browser reconnects by itself, except after an error response.
    source.onerror = () => source.readyState === EventSource.CLOSED && !ended && setTimeout(open, 2000);
  };
  resetSilence();
  open();
  return () => {
    ended = true;
    clearTimeout(silence);
    source.close();
  };
}
