// A page of the application in Bank.cs. RoomPageSpecs compiles and runs this file.
// usage: node page.mjs APPLICATION_URL ACCOUNT
import { HubConnectionBuilder, LogLevel } from "@microsoft/signalr";
import { roomsOf, startWithRetry, type CommandError } from "clusteractors";
import type { Rooms } from "./rooms.js";

declare const process: { argv: string[] };
const [url, id] = process.argv.slice(2);

async function until(condition: () => boolean) {
  console.log(`waiting for: ${condition}`);
  while (!condition()) await new Promise(resolve => setTimeout(resolve, 5));
}

async function rejects(call: Promise<unknown>, expected: RegExp) {
  const outcome = await call.then(() => "resolved", (error: CommandError) => `${error.code} ${error.mayHaveHappened} ${error.message}`);
  if (!expected.test(outcome)) throw new Error(`${outcome} does not match ${expected}`);
}

const connection = new HubConnectionBuilder().withUrl(`${url}/rooms?user=ann`).configureLogging(LogLevel.None).build();
const rooms = roomsOf<Rooms>(connection);
const account = rooms.get("account", id);
const notes = new Map<number, string | null>();
let balance = -1, interest = -1;
account.watch(view => { balance = view.balance; });
account.query("Interest", { percent: 200 }).watch(result => { interest = result; });
account.follow((line, number) => notes.set(number, line.note), { last: 20, onErased: number => notes.delete(number) });
await rejects(account.call("Balance", {}, { timeout: 1 }), /^unavailable false The server is not available\./);
await startWithRetry(connection);

const reply: number = await account.call("Deposit", { amount: 5, note: "first" }, {
  optimistic: view => ({ ...view, balance: view.balance + 5 }),
  optimisticQueries: { Interest: (result, { percent }) => result + 5 * percent / 100 },
});
if (balance !== reply || interest !== 10) throw new Error(`The page has ${balance} and ${interest} after the reply ${reply}.`);
await until(() => notes.get(1) === "first");
await new Promise(resolve => account.watch(() => { }, { onStatus: status => status === "live" && resolve(status) }));
await account.call("Strike", { number: 1 });
await until(() => notes.size === 0);
const put: string = await rooms.get("cart").call("Put", { name: "tea" });
const untyped = await roomsOf(connection).get("account", id).call("Balance");
await until(() => put === "ann ann tea False" && untyped === 5);
await rejects(account.call("Freeze", {}, { signal: new AbortController().signal }), /^forbidden false/);
await rejects(account.call("Deposit", { amount: NaN }), /^invalid-argument false account\.Deposit: .*\.amount is NaN/);
await rejects(account.call("Strike", { number: 2 ** 53 }), /^invalid-argument false .*\$\.number\. JavaScript/);

// @ts-expect-error: the call is not offered
await rejects(account.call("Open"), /^not-offered false The server does not offer the call 'Open' of the room account\.$/);
// @ts-expect-error: the room is not offered
await rejects(rooms.get("vault", id).call("Balance"), /^not-offered false/);
// @ts-expect-error: the input is missing
await rejects(account.call("Deposit"), /^invalid-argument false .*'amount'/);
// @ts-expect-error: the member has another type
await rejects(account.call("Deposit", { amount: "5" }), /^invalid-argument false .*\$\.amount/);
// @ts-expect-error: only the server sets this member
await rejects(rooms.get("cart").call("Put", { name: "tea", isStaff: true }), /^invalid-argument false .*'isStaff'/);
// @ts-expect-error: the user's own room has no id
await rejects(rooms.get("cart", "bo").call("Put", { name: "tea" }), /^forbidden false/);
// @ts-expect-error: the id is missing
await rejects(rooms.get("account").call("Balance"), /^invalid-id false/);
// @ts-expect-error: an id is a string
await rejects((async () => rooms.get("account", 7))(), /must be a string, but its type is number/);
// @ts-expect-error: the id is not listed
await rejects(new Promise((_, onError) => rooms.get("lobby", "back").watch(() => { }, { onError })), /^not-found undefined The room does not exist\.$/);
// @ts-expect-error: the view is not offered
await rejects(new Promise((_, onError) => rooms.get("cart").watch(() => { }, { onError })), /^not-offered/);
// @ts-expect-error: the view has no such member
account.watch(view => view.price);
// @ts-expect-error: the query is offered only as a call
await rejects(new Promise((_, onError) => account.query("Balance").watch(() => { }, { onError })), /^not-offered/);
// @ts-expect-error: the query's input is missing
await rejects(new Promise((_, onError) => account.query("Interest").watch(() => { }, { onError })), /^invalid-argument .*'percent'/);
// @ts-expect-error: the result has no such member
account.query("Interest", { percent: 1 }).watch(result => result.price);
// @ts-expect-error: the function must return a result
await account.call("Interest", { percent: 1 }, { optimisticQueries: { Interest: () => "none" } });
// @ts-expect-error: the room has no queries
await rooms.get("cart").call("Put", { name: "tea" }, { optimisticQueries: { Interest: () => 1 } });
// @ts-expect-error: the history is not offered
await rejects(new Promise((_, onError) => rooms.get("lobby", "main").follow(() => { }, { onError })), /^not-offered/);
// @ts-expect-error: the option has another name
account.follow(() => { }, { newest: 20 });
// @ts-expect-error: the entry has no such member
account.follow(() => { }, { onReplaced: line => line.price });
// @ts-expect-error: the option has another type
await rejects(account.call("Balance", {}, { timeout: "1" }), /The timeout is 1/);

await connection.stop();
console.log("all specs passed");
