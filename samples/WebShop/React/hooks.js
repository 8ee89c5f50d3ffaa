import { watchStatus } from "clusteractors";
import { useEffect, useState } from "react";

export function useStatus(connection) {
  const [current, setCurrent] = useState({ status: "reconnecting" });
  useEffect(() => watchStatus(connection, (status, error) => setCurrent({ status, error })), [connection]);
  return current;
}

// Returns undefined until the view of this room has arrived.
export function useView(room) {
  const [latest, setLatest] = useState({});
  useEffect(() => room.watch(view => setLatest({ room, view })), [room]);
  return latest.room === room ? latest.view : undefined;
}

// Returns the newest entries, as { number, value }.
export function useHistory(room, count = 50) {
  const [history, setHistory] = useState({ entries: [] });
  useEffect(() => {
    const change = update => setHistory(old => ({ room, entries: update(old.entries) }));
    change(() => []);
    const add = (value, number) => change(old => [...old, { number, value }].slice(-count));
    return room.follow(add, {
      last: count,
      onReplaced: (value, number) => change(old => old.map(each => each.number === number ? { number, value } : each)),
      onErased: number => change(old => old.filter(each => each.number !== number)),
      onTrimmed: () => change(() => []),
    });
  }, [room, count]);
  return history.room === room ? history.entries : [];
}
