// Microsoft's JavaScript client against a fleet. JavaScriptSpecs runs this file and carries out the orders that it sends with Note.
// usage: node hubs.specs.js MANAGER WORKER_1 WORKER_2 TOKEN_OF_ANN TOKEN_OF_BO
const assert = require("node:assert/strict");
const { HubConnectionBuilder, HttpTransportType, LogLevel, Subject } = require("@microsoft/signalr");
const { MessagePackHubProtocol } = require("@microsoft/signalr-protocol-msgpack");

const [manager, worker1, worker2, ann, bo] = process.argv.slice(2);

async function connect(url, { token, packed, reconnects, transport } = {}) {
  let builder = new HubConnectionBuilder().withUrl(url, { accessTokenFactory: token && (() => token), transport }).configureLogging(LogLevel.None);
  if (packed) builder = builder.withHubProtocol(new MessagePackHubProtocol());
  if (reconnects) builder = builder.withAutomaticReconnect();
  const client = builder.withServerTimeout(600_000).build();
  client.received = [];
  client.on("on", text => { client.received.push(text); });
  client.on("twice", number => 2 * number);
  client.on("fail", () => { throw new Error("no number"); });
  client.on("text", () => "not a number");
  client.on("leave", () => { client.stop(); return new Promise(() => {}); });
  await client.start();
  await client.invoke("User");
  return client;
}

async function until(condition) {
  while (!await condition()) await new Promise(resolve => setTimeout(resolve, 5));
}

async function spec(name, body) {
  console.log(`running: ${name}`);
  await body();
}

async function main() {
  const clients = {
    a: await connect(`${worker1}/test`, { token: ann }),
    b: await connect(`${worker1}/test`, { token: bo, packed: true }),
    c: await connect(`${worker2}/test`, { token: ann, packed: true }),
    d: await connect(`${worker2}/test`),
  };
  const { a, b, c, d } = clients;

  // Sends from a, and returns the letter of a client for each message that it has received.
  async function recipients(form, ...names) {
    await a.invoke("Send", form, names.map(name => clients[name]?.connectionId ?? name), "hello");
    await a.invoke("Send", "All", [], "end");
    await until(() => Object.values(clients).every(client => client.received.includes("end")));
    return Object.entries(clients).map(([letter, client]) => letter.repeat(client.received.splice(0).length - 1)).join("");
  }

  await spec("calls, errors and streams in both protocols", async () => {
    for (const client of [a, b]) {
      assert.equal(await client.invoke("Echo", "grüß 🎉"), "grüß 🎉");
      assert.equal(await client.invoke("Id"), client.connectionId);
      await assert.rejects(client.invoke("Fail"), /as requested/);
      const items = [];
      await new Promise((complete, error) => client.stream("Download", 3, 2).subscribe({ next: item => items.push(item), complete, error }));
      assert.deepEqual(items, ["0.", "1.", "2."]);
      const upload = new Subject();
      const sum = client.invoke("Upload", upload);
      ["ab", "cde"].forEach(item => upload.next(item));
      upload.complete();
      assert.equal(await sum, 5);
    }
  });

  await spec("each send reaches exactly its recipients once", async () => {
    for (const member of [a, c, c, d]) await a.invoke("Join", member.connectionId, "red");
    await a.invoke("Leave", b.connectionId, "red");
    assert.equal(await recipients("All"), "abcd");
    assert.equal(await recipients("AllExcept", "b", "c"), "ad");
    assert.equal(await recipients("Others"), "bcd");
    assert.equal(await recipients("Client", "c"), "c");
    assert.equal(await recipients("Clients", "b", "d"), "bd");
    assert.equal(await recipients("Group", "red"), "acd");
    assert.equal(await recipients("GroupExcept", "red", "c"), "ad");
    assert.equal(await recipients("User", "ann"), "ac");
    assert.equal(await recipients("Users", "ann", "bo"), "abc");
    await a.invoke("Leave", d.connectionId, "red");
    assert.equal(await recipients("Group", "red"), "ac");
  });

  await spec("client results on the same worker and across workers", async () => {
    for (const client of [a, b, c, d]) {
      assert.equal(await a.invoke("Ask", client.connectionId, "twice"), "40");
      assert.match(await a.invoke("Ask", client.connectionId, "fail"), /^HubException: .*no number/);
      assert.match(await a.invoke("Ask", client.connectionId, "text"), /^HubException/);
    }
    assert.match(await a.invoke("Ask", "unknown", "twice"), /^IOException: .* does not exist/);
  });

  await spec("a disconnect ends a call and leaves the groups, and the user stays reachable", async () => {
    const gone = c.connectionId;
    assert.match(await a.invoke("Ask", b.connectionId, "leave"), /^IOException: .* disconnected/);
    assert.match(await a.invoke("Ask", gone, "leave"), /^HubException: .* disconnected/);
    delete clients.b;
    delete clients.c;
    await until(async () => await a.invoke("Count", "red") === 1);
    assert.equal(await recipients("Client", gone), "");
    assert.equal(await recipients("User", "ann"), "a");
  });

  await spec("refusals say why", async () => {
    await assert.rejects(connect(`${manager}/secure`), /requires authentication.*401/s);
    await assert.rejects(connect(`${manager}/admin`, { token: ann }), /policy.*403/s);
    await assert.rejects(connect(`${manager}/missing`), /no hub at/);
    for (const transport of [HttpTransportType.LongPolling, HttpTransportType.ServerSentEvents])
      await assert.rejects(connect(`${manager}/test`, { transport }), /'WebSockets' is disabled by the client/);
    await Promise.all([a.stop(), d.stop()]);
  });

  await spec("a drain moves the client, and so does the loss of its worker", async () => {
    const client = await connect(`${manager}/test?lot=7`, { token: ann, reconnects: true });
    for (const order of ["drain", "kill"]) {
      const node = await client.invoke("Node");
      await client.send("Note", `${order} ${node}`);
      await until(() => client.state === "Connected" && !client.connectionId.startsWith(node));
      assert.deepEqual([await client.invoke("User"), await client.invoke("Query", "lot")], ["ann", "7"]);
    }
    await client.stop();
  });
}

main().then(() => { console.log("all specs passed"); process.exit(0); }, failure => { console.error(failure); process.exit(1); });
