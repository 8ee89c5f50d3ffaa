// A page with the scripts that an application serves. ReaderAgreementSpecs runs this file.
// It answers each line of its input, the number of a round, with what it shows and what a new page shows.
// usage: node readers.page.js APPLICATION_URL PROTOCOL
const readline = require("node:readline");

async function until(condition) {
  while (!condition()) await new Promise(resolve => setTimeout(resolve, 1));
}

async function main(url, protocol) {
  const { HubConnectionBuilder, JsonHubProtocol, LogLevel } = require("@microsoft/signalr");
  const { MessagePackHubProtocol } = require("@microsoft/signalr-protocol-msgpack");
  (0, eval)(await (await fetch(`${url}/clusteractors/live.js`)).text());
  const { watch, follow } = ClusterActors;
  const hub = new HubConnectionBuilder().withUrl(`${url}/stage`).withServerTimeout(600_000).configureLogging(LogLevel.None)
    .withHubProtocol(protocol === "messagepack" ? new MessagePackHubProtocol() : new JsonHubProtocol()).build();
  const options = { onError(error) { console.error(error); process.exit(1); } };
  const entries = [];
  let patched;
  await hub.start();
  watch(hub, "Watch", [], view => { patched = view; }, options);
  follow(hub, "Changes", [], entry => entries.push(entry), options);

  for await (const line of readline.createInterface({ input: process.stdin })) {
    const round = Number(line);
    let fresh;
    const stop = watch(hub, "Watch", [], view => { fresh = view; }, options);
    await until(() => patched?.round === round && fresh?.round === round && entries.length === round);
    stop();
    const [earlier] = await hub.invoke("Newest");
    console.log(JSON.stringify({ patched, fresh, followed: entries.at(-1), read: earlier.value }));
  }
  process.exit(0);
}

main(...process.argv.slice(2)).catch(error => { console.error(error); process.exit(1); });
