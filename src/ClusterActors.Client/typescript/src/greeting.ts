import { withCode } from "./errors.ts";
import { monitorOf } from "./monitor.ts";
import { refusalBySignalR } from "./sentences.ts";
import { delayAfter, unref } from "./timing.ts";
import type { HubConnectionLike, LiveError } from "./types.ts";
import { type Hello, helloMethod } from "./wire.ts";

// During a deployment, a page finds a new instance after a few attempts. Its streams say nothing for this long.
const searchTime = 30000;

/** Sends the hello on each connection to a room hub. No call and no stream of a room may precede its reply. */
export class Greeting {
  /** The reply on the current connection. */
  hello: Hello | undefined;

  /** The user of the last connection that has replied. */
  userTag: string | undefined;

  /** Why the hub has refused each hello since the last reply. */
  refusal: LiveError | undefined;

  readonly #connection: HubConnectionLike;
  #connectionNumber = 0;
  #refusedSince = 0;
  #failures = 0;

  constructor(connection: HubConnectionLike) {
    this.#connection = connection;
  }

  /** The refusal, once the page should be told of it. */
  get lastingRefusal(): LiveError | undefined {
    return this.refusal?.code === "not-offered" && Date.now() - this.#refusedSince < searchTime ? undefined : this.refusal;
  }

  /** Greets a new connection until it replies or ends. The callback gets the user's tag, or nothing at the first refusal. */
  async begin(onAnswer: (tag?: string) => void): Promise<void> {
    const number = ++this.#connectionNumber;
    const isCurrent = () => number === this.#connectionNumber && this.#connection.state === "Connected";
    this.hello = undefined;
    for (let isRefused = false; isCurrent();) {
      try {
        const hello = await this.#ask(isRefused && this.refusal?.code === "not-offered" && monitorOf(this.#connection).isManaged);
        if (isCurrent()) [this.hello, this.userTag, this.refusal, this.#failures] = [hello, hello.userTag, undefined, 0];
        return onAnswer(hello.userTag);
      } catch (error) {
        if (isCurrent() && this.#noteRefusal(error) && !isRefused) {
          isRefused = true;
          onAnswer();
        }
      }
      await new Promise(resolve => unref(setTimeout(resolve, delayAfter(this.#failures++))));
    }
  }

  /** SignalR has no method for a reconnect, and a stop would not tell the page to join its groups again. So the reply starts a server timeout. */
  async #ask(leavesInstance: boolean): Promise<Hello> {
    const connection = this.#connection;
    const timeout = connection.serverTimeoutInMilliseconds;
    if (leavesInstance) connection.serverTimeoutInMilliseconds = 1;
    try {
      return await connection.invoke!(helloMethod);
    } finally {
      if (leavesInstance) connection.serverTimeoutInMilliseconds = timeout;
    }
  }

  #noteRefusal(cause: unknown): boolean {
    const refusal = refusalBySignalR(cause);
    if (!refusal) return false;
    const [message, code] = refusal.code === "forbidden"
      ? [refusal.message, refusal.code]
      : ["The server is older than this page, or offers no rooms. Reload the page.", "not-offered"];
    if (this.refusal?.code !== code) [this.refusal, this.#refusedSince] = [withCode(new Error(message, { cause }), code), Date.now()];
    monitorOf(this.#connection).changed();
    return true;
  }
}
