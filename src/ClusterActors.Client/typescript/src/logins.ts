import { Greeting } from "./greeting.ts";
import { monitorOf } from "./monitor.ts";
import { perConnection } from "./per-connection.ts";
import { failureOf } from "./sentences.ts";
import { delayAfter } from "./timing.ts";
import type { HubConnectionLike } from "./types.ts";
import { type Hello, userStream } from "./wire.ts";

/** The user of one connection. */
export interface Login {
  /** Undefined until the server has replied, and empty if it has no tags. */
  tag?: string;
  /** When the server has replied. Commands can be sent from then on. */
  knownAt?: number;
}

/** Asks the server for the user of each connection, so that a command can name the one who has given it. */
export class Logins {
  readonly #connection: HubConnectionLike;
  #login: Login = {};
  #isAsked = false;
  #greeting: Greeting | undefined;

  constructor(connection: HubConnectionLike) {
    this.#connection = connection;
    connection.onreconnecting?.(() => { this.#isAsked = false; });
    connection.onclose?.(() => { this.#isAsked = false; });
    connection.onreconnected?.(() => void this.current());
  }

  /** The room hub's reply on the current connection. It is asked for if that is due. */
  get hello(): Hello | undefined {
    this.current();
    return this.#isAsked ? this.#greeting?.hello : undefined;
  }

  get greeting(): Greeting | undefined {
    return this.#greeting;
  }

  /** Notes that the connection leads to a room hub, whose hello names the user. */
  expectRooms(): void {
    this.#greeting = new Greeting(this.#connection);
    this.#isAsked = false;
  }

  /**
   * Returns the login of a command that is given now, and asks for its tag if that is due.
   * During an automatic reconnect, it is the login of the lost connection. Before a start, it is that of the next one.
   */
  current(): Login {
    const { state } = this.#connection;
    if (state !== "Connected") this.#isAsked = false;
    if (!this.#isAsked && state !== "Reconnecting" && this.#login.tag !== undefined) this.#login = {};
    if (!this.#isAsked && state === "Connected") this.#ask(this.#login);
    return this.#login;
  }

  #ask(login: Login): void {
    const monitor = monitorOf(this.#connection);
    const answer = (tag: string) => {
      login.tag ??= tag;
      login.knownAt ??= Date.now();
      monitor.changed();
    };
    const askAgain = () => {
      if (login.tag === undefined) this.#isAsked = false;
      monitor.changed();
    };
    const askForTag = () => this.#connection.stream(...userStream).subscribe({
      next: answer,
      complete: () => answer(""),

      // SignalR ends the streams of a lost connection just before it changes the state.
      error: error => queueMicrotask(() => {
        const isConnected = this.#connection.state === "Connected";
        if (failureOf(error, isConnected).kind === "refusal") answer("");
        else if (isConnected) setTimeout(askAgain, delayAfter(0));
      }),
    });
    this.#isAsked = true;

    // Commands also work on an instance that refuses the hello.
    if (this.#greeting) this.#greeting.begin(tag => tag === undefined ? askForTag() : answer(tag));
    else askForTag();
  }
}

export const loginsOf = perConnection(connection => new Logins(connection));
