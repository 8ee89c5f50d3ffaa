import { follow, watch, watchStatus } from "clusteractors";
import { useEffect, useState } from "react";

export function useStatus(connection) {
  const [current, setCurrent] = useState({ status: "reconnecting" });
  useEffect(() => watchStatus(connection, (status, error) => setCurrent({ status, error })), [connection]);
  return current;
}

// Returns undefined until the view of this room has arrived.
export function useView(connection, method, id) {
  const [view, setView] = useState();
  useEffect(() => {
    setView(undefined);
    return watch(connection, method, [id], setView);
  }, [connection, method, id]);
  return view;
}

// Returns the newest entries, as { number, value }.
export function useHistory(connection, method, id, count = 50) {
  const [entries, setEntries] = useState([]);
  useEffect(() => {
    setEntries([]);
    const add = (value, number) => setEntries(old => [...old, { number, value }].slice(-count));
    return follow(connection, method, [id], add, {
      last: count,
      onReplaced: (value, number) => setEntries(old => old.map(each => each.number === number ? { number, value } : each)),
      onErased: number => setEntries(old => old.filter(each => each.number !== number)),
      onTrimmed: () => setEntries([]),
    });
  }, [connection, method, id, count]);
  return entries;
}
