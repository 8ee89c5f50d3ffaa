/** Text or binary data of a message. */
export type FleetData = string | ArrayBuffer;

/** What has changed. */
export interface FleetState {
  /** `asking` a manager for a worker; `connected`; `waiting` before it asks again; `closed` by `close()`. */
  name: "asking" | "connected" | "waiting" | "closed";
  /** Id of the worker it is connected to. */
  node?: string;
  /** Where that is. */
  address?: string;
  /** Why it is so, in words. */
  why?: string;
  /** While `waiting`: the HTTP status with which a worker refused the client, such as 401 for a rejected token. */
  status?: number;
  /** While `waiting`: the WebSocket close code of the connection that ended. */
  code?: number;
}

export interface FleetOptions {
  /** Business ports of managers, as `host:port` or `wss://host:port/`. Without a scheme it is that of the page. */
  managers?: string[];
  /** A worker to begin with, without asking; also the one to return to where no manager answers. */
  worker?: string | null;
  /** Stays with the same worker while that is up. */
  key?: string | null;
  /** Proves to the workers who this is; a function is asked before each connection. */
  token?: string | null | (() => string | Promise<string>);
  /** How long a server may take to answer, in ms. */
  timeout?: number;
  /** The class to connect with, where there is none built in: that of the package `ws`, before Node.js 22. */
  webSocket?: unknown;
}

/** Asks a manager for a worker, connects to it, and does both again when that worker goes away. */
export class FleetClient {
  constructor(options: FleetOptions);
  /** A message has come. */
  onmessage: (data: FleetData) => void;
  /** Something has changed. */
  onstate: (state: FleetState) => void;
  /** Sends a message; false when there is no connection, and then nothing is sent. */
  send(data: string | ArrayBuffer | ArrayBufferView | Blob): boolean;
  /** Leaves for good. */
  close(): void;
}

export default FleetClient;
