// The public functions of the client. Times are in ms in all modules.
export { connectRooms, roomsOf } from "./rooms.ts";
export { watch } from "./watch.ts";
export { follow } from "./follow.ts";
export { command } from "./command.ts";
export { watchStatus } from "./status.ts";
export { retryForever, startWithRetry } from "./start.ts";
export { withConnectTimeout } from "./connect-timeout.ts";
