// The hooks of the npm package in React's strict mode, with rooms that the test controls. TrackerSpecs runs this file.
import assert from "node:assert/strict";
import { test } from "node:test";
import { connectRooms, roomsOf } from "clusteractors";
import { useHistory, usePresence, useStatus, useView } from "clusteractors/react";
import { JSDOM } from "jsdom";
import { act, Activity, createElement, StrictMode } from "react";
import { createRoot, hydrateRoot } from "react-dom/client";
import { renderToString } from "react-dom/server";

Object.assign(globalThis, { window: new JSDOM().window, IS_REACT_ACT_ENVIRONMENT: true });

// Rendering takes no time, also on a busy machine, so the hooks never pause.
performance.now = () => 0;

const forbidden = Object.assign(new Error("No access."), { code: "forbidden" });

function fakeRoom() {
  const room = { streams: [], pages: [] };
  room.follow = room.presence = (next, options) => {
    const stream = { next, ...options, isOpen: true };
    room.streams.push(stream);
    return () => stream.isOpen = false;
  };
  room.older = request => new Promise((resolve, reject) => room.pages.push({ request, resolve, reject }));
  return room;
}

/** Returns a store that a test sets. Like that of a view, it forgets its value when it has no listener. */
function fakeStore(initial) {
  const listeners = new Set();
  let value = initial;
  return {
    get: () => value,
    set: next => act(async () => {
      value = next;
      listeners.forEach(listener => listener());
    }),
    subscribe(listener) {
      listeners.add(listener);
      return () => {
        listeners.delete(listener);
        if (listeners.size === 0) value = initial;
      };
    },
  };
}

const noView = { view: undefined, error: undefined };

async function mount(useHook, room) {
  const root = createRoot(window.document.createElement("div"));
  const page = {
    render: (each, mode = "visible") =>
      act(async () => root.render(createElement(StrictMode, null, createElement(Activity, { mode }, createElement(Component, { room: each }))))),
    async hideAndShow() {
      await page.render(room, "hidden");
      await page.render(room);
    },
    unmount: () => act(async () => root.unmount()),
  };
  function Component({ room }) {
    page.result = useHook(room);
  }
  await page.render(room);
  return page;
}

const entriesOf = (...numbers) => numbers.map(number => ({ number, value: `line ${number}` }));

async function mountHistory(...numbers) {
  const room = fakeRoom();
  const page = await mount(each => useHistory(each, { last: 3 }), room);
  const [stream] = room.streams;
  await act(async () => entriesOf(...numbers).forEach(({ value, number }) => stream.next(value, number)));
  return { room, page, stream };
}

test("strict mode opens one stream, another room starts empty, and unmounting closes the stream", async () => {
  const { room, page, stream } = await mountHistory(1, 2);
  assert.deepEqual([room.streams.length, page.result.entries, page.result.hasOlder], [1, entriesOf(1, 2), false]);

  const other = fakeRoom();
  await page.render(other);
  assert.deepEqual([stream.isOpen, page.result.entries], [false, []]);

  await page.unmount();
  assert.deepEqual(other.streams.map(each => each.isOpen), [false]);
});

test("concurrent calls of loadOlder share one request, and a short page ends the paging", async () => {
  const { room, page } = await mountHistory(8, 9);
  const loads = [page.result.loadOlder(), page.result.loadOlder()];
  await act(async () => room.pages[0].resolve(entriesOf(5, 6, 7)));
  await Promise.all(loads);
  assert.equal(page.result.hasOlder, true);

  page.result.loadOlder();
  await act(async () => room.pages[1].resolve(entriesOf(4)));

  assert.deepEqual(room.pages.map(each => each.request), [{ before: 8, limit: 3 }, { before: 5, limit: 3 }]);
  assert.deepEqual([page.result.entries, page.result.hasOlder], [entriesOf(4, 5, 6, 7, 8, 9), false]);
});

test("a failed loadOlder rejects, and can be repeated", async () => {
  const { room, page } = await mountHistory(2);
  const failed = page.result.loadOlder();
  room.pages[0].reject(forbidden);
  await assert.rejects(failed, forbidden);

  page.result.loadOlder();
  await act(async () => room.pages[1].resolve(entriesOf(1)));

  assert.deepEqual(page.result.entries, entriesOf(1, 2));
});

test("edits reach the shown entries and a page that is loading", async () => {
  const { room, page, stream } = await mountHistory(8, 9);
  page.result.loadOlder();

  await act(async () => {
    stream.onErased(6);
    stream.onReplaced(["new"], 7);
    stream.onErased(8);
    stream.onReplaced(["new"], 9);
    room.pages[0].resolve(entriesOf(5, 6, 7));
  });

  assert.deepEqual(page.result.entries, [...entriesOf(5), { number: 7, value: ["new"] }, { number: 9, value: ["new"] }]);
});

test("older entries can be loaded if all the newest ones are erased", async () => {
  const { room, page, stream } = await mountHistory();
  await act(async () => [3, 4, 5].forEach(number => stream.onErased(number)));

  page.result.loadOlder();
  await act(async () => room.pages[0].resolve(entriesOf(1, 2, 6)));
  await act(async () => stream.next("line 6", 6));

  assert.deepEqual(page.result.entries, entriesOf(1, 2, 6));
});

test("a late page of a deleted history does not reach the new one", async () => {
  const { room, page, stream } = await mountHistory(8, 9);
  page.result.loadOlder();

  await act(async () => {
    stream.onTrimmed(1);
    room.pages[0].resolve(entriesOf(5, 6, 7));
  });
  await act(async () => stream.next("line 1", 1));

  assert.deepEqual(page.result.entries, entriesOf(1));
});

test("a refusal hides the entries through a reconnect, until the user is admitted again", async () => {
  const { room, page, stream } = await mountHistory(8, 9);
  page.result.loadOlder();

  await act(async () => {
    stream.onStatus("refused", forbidden);
    stream.onStatus("reconnecting");
    room.pages[0].resolve(entriesOf(7));
  });
  assert.deepEqual([page.result.entries, page.result.hasOlder, page.result.error], [[], false, forbidden]);

  await act(async () => stream.onStatus("live"));
  assert.deepEqual([page.result.entries, page.result.error], [entriesOf(7, 8, 9), undefined]);
});

test("a failure that is no refusal leaves the entries", async () => {
  const { page, stream } = await mountHistory(1);
  const overloaded = Object.assign(new Error("Try later."), { code: "overloaded" });

  await act(async () => {
    stream.onError(overloaded);
    stream.onStatus("reconnecting", overloaded);
  });

  assert.deepEqual([page.result.entries, page.result.error], [entriesOf(1), overloaded]);
});

test("components share one presence, which a refusal empties and the last of them ends", async () => {
  const room = fakeRoom();
  const pages = [await mount(usePresence, room), await mount(usePresence, room)];
  const [stream] = room.streams;
  await act(async () => stream.next(["ann"]));
  assert.deepEqual([room.streams.length, pages[0].result, pages[1].result], [1, ["ann"], ["ann"]]);

  await pages[0].unmount();
  await act(async () => stream.onStatus("refused", forbidden));
  assert.deepEqual([stream.isOpen, pages[1].result], [true, []]);

  await pages[1].unmount();
  assert.equal(stream.isOpen, false);
});

test("a component that was hidden keeps its view until a new one or a refusal arrives, and a new component begins without one", async () => {
  const room = { view: fakeStore(noView) };
  const page = await mount(useView, room);
  await room.view.set({ view: "draft", error: undefined });

  await page.hideAndShow();
  assert.deepEqual([page.result.view, (await mount(useView, room)).result.view], ["draft", undefined]);

  const failure = new Error("Try later.");
  await room.view.set({ view: undefined, error: failure });
  assert.deepEqual(page.result, { view: "draft", error: failure });
  await room.view.set({ view: undefined, error: forbidden, isRefused: true });
  assert.deepEqual([page.result.view, page.result.error], [undefined, forbidden]);
  await room.view.set({ view: "again", error: undefined });
  await page.render({ view: fakeStore(noView) });
  assert.equal(page.result.view, undefined);
});

test("a component that was hidden keeps its users until a new list arrives", async () => {
  const room = fakeRoom();
  const page = await mount(usePresence, room);
  await act(async () => room.streams[0].next(["ann"]));

  await page.hideAndShow();
  assert.deepEqual([room.streams.map(each => each.isOpen), page.result], [[false, true], ["ann"]]);

  await act(async () => room.streams[1].next([]));
  assert.deepEqual(page.result, []);
});

test("a component that was hidden continues its entries, unless the room had refused it", async () => {
  const { room, page } = await mountHistory(8, 9);

  await page.hideAndShow();
  assert.deepEqual([page.result.entries, room.streams[1].cursor === room.streams[0].cursor], [entriesOf(8, 9), true]);
  await act(async () => room.streams[1].next("line 10", 10));
  assert.deepEqual(page.result.entries, entriesOf(8, 9, 10));

  await act(async () => room.streams[1].onStatus("refused", forbidden));
  await page.hideAndShow();
  await act(async () => room.streams[2].onStatus("live"));
  assert.deepEqual([page.result.entries, room.streams[2].cursor === room.streams[1].cursor], [[], false]);
});

test("a server renders the state before the first view, and its rooms explain why they do nothing else", async () => {
  const rooms = connectRooms("/rooms");
  const room = rooms.get("board", "a");
  const Component = () => JSON.stringify([useView(room).view, useHistory(room).entries, usePresence(room), useStatus(rooms).status === "reconnecting"]);

  assert.equal(renderToString(createElement(Component)), "[null,[],[],true]");

  const relative = { code: "closed", message: /"\/rooms" is relative/ };
  await assert.rejects(room.call("Add"), { ...relative, mayHaveHappened: false });
  await assert.rejects(new Promise((_, onError) => room.watch(assert.fail, { onError })), relative);
  await assert.rejects(new Promise((_, onError) => room.follow(assert.fail, { onError })), relative);
});

test("hydration matches the server's page, although data has arrived before it", async () => {
  const room = Object.assign(fakeRoom(), { view: fakeStore(noView) });
  const rooms = { status: fakeStore({ status: "reconnecting", error: undefined, pending: 0 }) };
  const Component = () => createElement("p", null, `${useView(room).view} ${usePresence(room)} ${useStatus(rooms).status}`);
  const container = Object.assign(window.document.createElement("div"), { innerHTML: renderToString(createElement(Component)) });
  await mount(usePresence, room);
  await act(async () => room.streams[0].next(["ann"]));
  await room.view.set({ view: "plan", error: undefined });
  await rooms.status.set({ status: "live", error: undefined, pending: 0 });
  const errors = [];

  await act(async () => hydrateRoot(container, createElement(Component), { onRecoverableError: error => errors.push(error.message) }));

  assert.deepEqual([container.textContent, errors], ["plan ann live", []]);
});

/** Mounts a search with the real client, on a connection whose server the test plays. `shown` has each state that was rendered. */
async function mountSearch(options = { keepPrevious: true }) {
  const [streams, shown, listeners] = [[], [], { lost: [], back: [] }];
  const connection = {
    state: "Connected",
    user: "ann",
    invoke: async () => ({ userTag: connection.user, maxCalls: 64, maxCallBytes: null, maxQueries: 100 }),
    onreconnecting: listener => listeners.lost.push(listener),
    onreconnected: listener => listeners.back.push(listener),
    stream: (...args) => ({
      subscribe(subscriber) {
        const stream = { text: args.at(-1).text, isOpen: true, ...subscriber };
        streams.push(stream);
        return { dispose: () => stream.isOpen = false };
      },
    }),
  };
  const step = action => act(async () => {
    action();
    await new Promise(setImmediate);
  });
  const rooms = roomsOf(connection);
  const page = await mount(({ text, name = "Find", id = "a" }) => {
    const { view, error, isPrevious } = useView(rooms.get("board", id).query(name, { text }), options);
    const state = `${view}${isPrevious ? " previous" : ""}${error ? ` ${error.code}` : ""}`;
    if (state !== shown.at(-1)) shown.push(state);
  }, { text: "a" });
  const search = {
    page,
    streams,
    shown,
    send: item => streams.at(-1).next(item),
    give: value => step(() => search.send({ epoch: 1, version: 0, patch: [{ op: "replace", path: "", value }] })),
    fail: (kind, code) => step(() => search.send({ error: { kind, code, message: code } })),
    async reconnectAs(user) {
      await step(() => {
        for (const stream of streams) stream.error(new Error("Lost."));
        Object.assign(connection, { state: "Reconnecting", user });
        listeners.lost.forEach(listener => listener());
      });
      await step(() => {
        connection.state = "Connected";
        listeners.back.forEach(listener => listener());
      });
    },
  };
  await search.give("A");
  return search;
}

test("each input of a search opens one stream, and has no result until its own arrives", async () => {
  const { page, streams, shown, give } = await mountSearch({});

  for (const text of ["a", "ab", "abc"]) await page.render({ text });
  await give("ABC");

  assert.deepEqual(streams.map(({ text, isOpen }) => `${text} ${isOpen}`), ["a false", "ab false", "abc true"]);
  assert.deepEqual(shown, ["undefined", "A", "undefined", "ABC"]);
  await page.unmount();
});

test("keepPrevious shows the last result through several inputs, but not for another query or room", async () => {
  const { page, shown, give } = await mountSearch();

  for (const text of ["ab", "abc"]) await page.render({ text });
  await give("ABC");
  await page.render({ text: "abc", name: "Count" });
  await give("3");
  await page.render({ text: "abc", name: "Count", id: "b" });

  assert.deepEqual(shown, ["undefined", "A", "A previous", "ABC", "undefined", "3", "undefined"]);
  await page.unmount();
});

test("a previous result ends with an error, and does not return with the next input", async () => {
  for (const [kind, code] of [["refused", "banned"], ["unavailable", "overloaded"]]) {
    const { page, shown, fail } = await mountSearch();
    await page.render({ text: "ab" });

    await fail(kind, code);
    await page.render({ text: "abc" });

    assert.deepEqual(shown, ["undefined", "A", "A previous", `undefined ${code}`, "undefined"]);
    await page.unmount();
  }
});

test("a result ends with a refusal that arrives together with the next input", async () => {
  const { page, shown, send } = await mountSearch();

  await act(async () => {
    send({ error: { kind: "refused", code: "banned", message: "No." } });
    await page.render({ text: "ab" });
  });

  assert.equal(shown.at(-1), "undefined");
  await page.unmount();
});

test("a result outlasts a reconnect of its user, and no result outlasts a change of the user", async () => {
  for (const [text, before] of [["a", "A"], ["ab", "A previous"]]) {
    const { page, shown, give, reconnectAs } = await mountSearch();
    await page.render({ text });
    await reconnectAs("ann");
    assert.equal(shown.at(-1), before);

    await reconnectAs("bo");
    await page.render({ text: "abc" });
    await give("B");

    assert.deepEqual(shown.slice(shown.indexOf(before)), [before, "undefined", "B"]);
    await page.unmount();
  }
});

test("a hidden search keeps its result only for the same user", async () => {
  const { page, shown, reconnectAs } = await mountSearch();
  await page.hideAndShow();
  assert.equal(shown.at(-1), "A");

  await page.render({ text: "a" }, "hidden");
  await reconnectAs("bo");
  await page.render({ text: "a" });

  assert.equal(shown.at(-1), "undefined");
  await page.unmount();
});
