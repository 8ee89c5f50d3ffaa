/** Text or binary data of a message. */
export type FleetData = string | ArrayBuffer;

/** The state of a client. */
export interface FleetState {
  /** `asking` a manager for a worker, `connected`, `waiting` before the next attempt, or `closed` by `close()`. */
  name: "asking" | "connected" | "waiting" | "closed";
  /** Node id of the connected worker. */
  node?: string;
  /** Address of the connected worker. */
  address?: string;
  /** A human-readable reason for the state. */
  why?: string;
  /** While `waiting`: the HTTP status with which a worker refused the client, such as 401 for a rejected token. */
  status?: number;
  /** While `waiting`: the WebSocket close code of the connection that ended. */
  code?: number;
}

export interface FleetOptions {
  /** Client ports of managers, as `host:port` or `wss://host:port/`. The default scheme follows the page. */
  managers?: string[];
  /** A worker to connect to first. It is also the fallback when no manager replies. */
  worker?: string | null;
  /** Clients with the same key get the same worker while it is up. */
  key?: string | null;
  /** The access token, or a function that returns one before each connection. */
  token?: string | null | (() => string | Promise<string>);
  /** How long a server may take to reply, in ms. */
  timeout?: number;
  /** The WebSocket class. Before Node.js 22, pass the one from the package `ws`. */
  webSocket?: unknown;
}

/** Requests a worker from a manager, connects to it, and reconnects when the connection is lost. */
export class FleetClient {
  constructor(options: FleetOptions);
  /** Called for each message. */
  onmessage: (data: FleetData) => void;
  /** Called when the state changes. */
  onstate: (state: FleetState) => void;
  /** Sends a message. Returns false, and sends nothing, if there is no connection. */
  send(data: string | ArrayBuffer | ArrayBufferView | Blob): boolean;
  /** Closes the connection and stops reconnecting. */
  close(): void;
}

export default FleetClient;
