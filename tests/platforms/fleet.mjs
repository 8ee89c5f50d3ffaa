// Starts three instances of the template "web" with the command in its arguments. It bids on lots at all of them, kills one, and
// checks that no bid is lost. With LOAD_SECONDS, 300 clients first bid as fast as they can, and no instance may log a warning meanwhile.
// With ALONE, there is only one instance.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import net from "node:net";
import os from "node:os";
import { setTimeout as delay } from "node:timers/promises";

const [command, ...options] = process.argv.slice(2);
const { LOAD_SECONDS = 0, MAX_MEGABYTES, ALONE } = process.env;
const data = fs.mkdtempSync(`${os.tmpdir()}/clusteractors-数据 é-`);
const servers = Array.from({ length: 9 }, () => net.createServer().listen(0, "127.0.0.1"));
await Promise.all(servers.map(server => once(server, "listening")));
const ports = servers.map(server => server.address().port);
await Promise.all(servers.map(server => once(server.close(), "close")));

let log = "";
const instances = [];
process.on("exit", code => {
  instances.forEach(instance => instance.kill("SIGKILL"));
  if (code !== 0) console.log(log);
  fs.rmSync(data, { recursive: true, maxRetries: 10 });
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

function start(n) {
  const settings = ALONE ? { dataDirectory: data } : {
    node: `app-${n + 1}`, dataDirectory: data, clustersPort: ports[3 + n], akkaPort: ports[6 + n],
    clustersServer: ports.slice(3, 6).map(port => `127.0.0.1:${port}`).join(),
  };
  const env = { ...process.env, URLS: `http://127.0.0.1:${ports[n]}`, Logging__Console__FormatterName: "simple", Logging__Console__FormatterOptions__SingleLine: true };
  for (const [key, value] of Object.entries(settings)) env[`ClusterActors__${key}`] = value;
  const instance = instances[n] = spawn(command, options, { env });
  instance.on("exit", code => assert.ok(instance.killed, `app-${n + 1} exited with code ${code}`));
  for (const output of [instances[n].stdout, instances[n].stderr]) output.on("data", text => log += `${text}`.replace(/^(?=.)/gm, `app-${n + 1} `));
}

async function retry(action) {
  for (const end = Date.now() + 240_000; ; await delay(500)) {
    try { return await action(); } catch (failure) { if (Date.now() > end) throw failure; }
  }
}

// Returns a function that bids through the hub of an instance, and resolves to the error of the call, if any.
async function connect(n) {
  const socket = new WebSocket(`ws://127.0.0.1:${ports[n]}/rooms`), calls = new Map();
  const send = message => socket.send(`${JSON.stringify(message)}\x1e`);
  const page = crypto.randomUUID();
  let id = 0;
  await new Promise((resolve, reject) => {
    socket.onopen = () => send({ protocol: "json", version: 1 });
    socket.onmessage = resolve;
    socket.onerror = socket.onclose = () => reject(new Error(`cannot connect to app-${n + 1}`));
  });
  socket.onclose = () => calls.forEach(complete => complete("closed"));
  socket.onmessage = ({ data }) => data.split("\x1e").slice(0, -1).map(JSON.parse).forEach(reply => calls.get(reply.invocationId)?.(reply.error));
  return (lot, amount, bidder = "Ann") => new Promise(resolve => {
    calls.set(`${++id}`, resolve);
    send({ type: 1, invocationId: `${id}`, target: "ClusterActors.Call", arguments: ["auction", lot, "Bid", { bidder, amount }, `command(${page},${id},${id})`] });
  });
}

// A refusal names the price, so a bid of 0 reads it.
const lots = Array.from({ length: 12 }, (_, n) => `lot-${n}`);
const raise = (n, from, to) => Promise.all(lots.map(async lot => {
  const price = await retry(async () => Number((await (await connect(n))(lot, 0)).match(/more than (\d+)/)[1]));
  assert.equal(price, from, `the price of ${lot}`);
  await retry(async () => assert.match(await (await connect(n))(lot, to) ?? `more than ${to}`, RegExp(`more than ${to}`)));
})).then(() => console.log(`${process.uptime().toFixed()} s: app-${n + 1} read ${from} and bid ${to} on ${lots.length} lots`));

let highest = 0;
const numbers = ALONE ? [0] : [0, 1, 2];
numbers.forEach(start);
for (const n of numbers) await raise(n, highest, highest += 10);

if (LOAD_SECONDS > 0) {
  const [end, before] = [Date.now() + LOAD_SECONDS * 1000, log.length];

  // The kernel can drop the pages of mapped files, so only the other resident pages must fit.
  const peaks = [0, 0, 0];
  const sampler = setInterval(() => instances.forEach(({ pid }, n) => {
    const [, anonymous, shared] = fs.readFileSync(`/proc/${pid}/status`, "utf8").match(/RssAnon:\s*(\d+)[^]*RssShmem:\s*(\d+)/).map(Number);
    peaks[n] = Math.max(peaks[n], Math.round((anonymous + shared) * 1.024 / 1000));
  }), 200);
  const counts = await Promise.all(Array.from({ length: 300 }, async (_, n) => {
    const bid = await connect(n % 3);
    let count = 0;
    while (Date.now() < end) assert.equal(await bid(`load-${n}-${count % 10}`, ++count, Math.random().toString(36).repeat(100)), undefined);
    return count;
  }));
  clearInterval(sampler);
  console.log(`${counts.reduce((sum, count) => sum + count)} bids in ${LOAD_SECONDS} s; peak memory ${peaks.join(", ")} MB`);
  assert.doesNotMatch(log.slice(before), / (warn|fail|crit): /);
  assert.ok(peaks.every(peak => peak <= MAX_MEGABYTES));
}

instances[0].kill("SIGKILL");
await once(instances[0], "exit");
console.log("killed app-1");
if (!ALONE) await raise(1, highest, highest += 10);
start(0);
await raise(0, highest, highest + 10);
console.log(log.split("\n").filter(line => / (fail|crit): /.test(line)).join("\n") || "no instance logged an error");
process.exit(0);
