// A page with the scripts that an application serves. It prints what it sees in one scenario of RecordedBehaviorSpecs.
// usage: node wallet.page.js APPLICATION_URL QUERY SCENARIO [ARGUMENT]
const seen = [];
let status;

async function until(condition) {
  while (!condition()) await new Promise(resolve => setTimeout(resolve, 5));
}

const onError = () => {};
const scenarios = {
  command: (hub, how) => ClusterActors.command(hub, "Pay", [how]).then(
    result => seen.push(result), error => seen.push(`${error.message} code=${error.code ?? ""} may=${error.mayHaveHappened}`)),
  async connect(hub) {
    ClusterActors.watch(hub, "Watch", ["empty"], () => seen.push("live"), { onError });
    await until(() => seen.length > 0 || status === "refused");
  },
  async follow(hub) {
    await hub.invoke("Note", "page", "old");
    ClusterActors.follow(hub, "Notes", ["page"], entry => seen.push(entry.note), { onError: () => seen.push("error") });
    await until(() => seen.includes("old"));
    await hub.invoke("Delete", "page");
    await until(() => seen.includes("error"));
    await hub.invoke("Note", "page", "new");
    await until(() => seen.length > 2);
  },
};

async function main(url, query, scenario, argument) {
  // Without "process", Microsoft's client takes this for a browser.
  for (const script of ["signalr.js", "live.js"])
    new Function("process", "self", await (await fetch(`${url}/clusteractors/${script}`)).text())(undefined, globalThis);
  const hub = new signalR.HubConnectionBuilder().withUrl(`${url}/hub?${query}`, signalR.HttpTransportType.LongPolling)
    .withAutomaticReconnect(ClusterActors.retryForever).withServerTimeout(600_000).configureLogging(signalR.LogLevel.None).build();
  ClusterActors.watchStatus(hub, now => { status = now; });
  const started = ClusterActors.startWithRetry(hub, { onError }).catch(onError);
  if (scenario !== "connect") await started;
  await scenarios[scenario](hub, argument);
  console.log(seen.join(", ") || status);
  await hub.stop();
  process.exit(0);
}

main(...process.argv.slice(2)).catch(error => { console.error(error); process.exit(1); });
