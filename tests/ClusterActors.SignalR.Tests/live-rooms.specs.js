// live.js with Microsoft's client against a real room. LiveRoomSpecs runs this file.
// usage: node live-rooms.specs.js APPLICATION_URL
const assert = require("node:assert/strict");
const { HubConnectionBuilder, JsonHubProtocol, LogLevel } = require("@microsoft/signalr");
const { MessagePackHubProtocol } = require("@microsoft/signalr-protocol-msgpack");

async function until(condition) {
  console.log(`waiting for: ${condition}`);
  while (!condition()) await new Promise(resolve => setTimeout(resolve, 5));
}

function record(list, item) {
  console.log(`received: ${item}`);
  list.push(item);
}

async function main(url) {
  (0, eval)(await (await fetch(`${url}/clusteractors/live.js`)).text());
  const { watch, follow, retryForever, startWithRetry } = ClusterActors;
  for (const protocol of [new JsonHubProtocol(), new MessagePackHubProtocol()]) {
    const id = protocol.name;
    console.log(`running: a view and a history with ${id}`);
    const hub = new HubConnectionBuilder().withUrl(`${url}/diary`).withHubProtocol(protocol).withAutomaticReconnect(retryForever)
      .withServerTimeout(600_000).configureLogging(LogLevel.None).build();
    const seen = [];
    let view;
    watch(hub, "Watch", [id], next => { view = next; });
    follow(hub, "Words", [id], (word, number) => record(seen, `${number} ${word}`), { onTrimmed: first => record(seen, `from ${first}`) });
    await startWithRetry(hub);

    await hub.invoke("Write", id, "a/b");
    await until(() => view?.text === "a/b" && seen.length >= 1);
    await hub.stop();
    await hub.start();
    await hub.invoke("Write", id, "__proto__");
    await until(() => view.text === "a/b__proto__" && seen.length >= 2);
    assert.deepEqual(Object.entries(view.lengths).sort(), [["__proto__", 9], ["a/b", 3]]);

    await hub.invoke("Delete", id);
    await until(() => view.text === "" && seen.length >= 3);
    await hub.invoke("Write", id, "c");
    await until(() => view.text === "c" && seen.length >= 4);
    assert.deepEqual(seen, ["1 a/b", "2 __proto__", "from 1", "1 c"]);

    // A follower that was away gets the edits that it has missed.
    const told = [];
    await hub.invoke("Write", id, "d");

    // "last" counts from the history that the instance has received, which can be behind the reply to a call.
    await until(() => seen.length >= 5);
    const listen = () => follow(hub, "Changes", [id], (word, number) => record(told, `${number} ${word}`), {
      ...told.length === 0 ? { last: 1 } : { after: 2 },
      onReplaced: (word, number) => record(told, `${number} is now ${word}`),
      onErased: number => record(told, `${number} is gone`),
    });
    const leave = listen();
    await until(() => told.length >= 1);
    await hub.invoke("Correct", id, 2, "e");
    await until(() => told.length >= 2);
    leave();
    await hub.invoke("Correct", id, 2, null);
    await hub.invoke("Write", id, "f");
    listen();
    await until(() => told.length >= 4);
    assert.deepEqual(told, ["2 d", "2 is now e", "2 is gone", "3 f"]);
    await hub.stop();
  }
  console.log("all specs passed");
}

main(process.argv[2]);
