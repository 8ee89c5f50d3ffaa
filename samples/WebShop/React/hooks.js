import { follow, watch, watchStatus } from "clusteractors";
import { useEffect, useState } from "react";

export function useStatus(connection) {
  const [current, setCurrent] = useState({ status: "reconnecting" });
  useEffect(() => watchStatus(connection, (status, error) => setCurrent({ status, error })), [connection]);
  return current;
}

// Returns undefined until the view of this room has arrived.
export function useView(connection, method, id) {
  const [latest, setLatest] = useState({});
  useEffect(() => watch(connection, method, [id], view => setLatest({ id, view })), [connection, method, id]);
  return latest.id === id ? latest.view : undefined;
}

// Returns the newest entries, as { number, value }.
export function useHistory(connection, method, id, count = 50) {
  const [history, setHistory] = useState({ entries: [] });
  useEffect(() => {
    const change = update => setHistory(old => ({ id, entries: update(old.entries) }));
    change(() => []);
    const add = (value, number) => change(old => [...old, { number, value }].slice(-count));
    return follow(connection, method, [id], add, {
      last: count,
      onReplaced: (value, number) => change(old => old.map(each => each.number === number ? { number, value } : each)),
      onErased: number => change(old => old.filter(each => each.number !== number)),
      onTrimmed: () => change(() => []),
    });
  }, [connection, method, id, count]);
  return history.id === id ? history.entries : [];
}
