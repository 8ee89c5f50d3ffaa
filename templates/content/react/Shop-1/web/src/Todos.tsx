import { useView } from "clusteractors/react";
import { useState, type SubmitEvent } from "react";
import { rooms } from "./client.ts";

const room = rooms.get("todos");
const pageSize = 50, maxLimit = 1000;

// The change appears immediately. If the room refuses it, it disappears again.
const setDone = (id: number, isDone: boolean) => room.call("SetDone", { id, isDone }, {
  optimisticQueries: { FindTodos: todos => todos.map(todo => todo.id === id ? { ...todo, isDone } : todo) },
});

export function Todos({ report }: { report(failure: Error): void }) {
  const [title, setTitle] = useState("");
  const [includeDone, setIncludeDone] = useState(true);
  const [limit, setLimit] = useState(pageSize);

  // The result stays current in every tab, also through a lost connection or the crash of an instance.
  const { view: todos, error } = useView(room.query("FindTodos", { includeDone, limit }), { keepPrevious: true });

  function add(event: SubmitEvent) {
    event.preventDefault();
    if (!title.trim()) return;
    setTitle("");
    room.call("AddTodo", { title }).catch(failure => {
      setTitle(typed => typed || title);
      report(new Error(`${title}: ${failure.message}`));
    });
  }

  if (!todos) return error && <p role="alert">{error.message}</p>;
  return <>
    <form onSubmit={add}>
      <input name="title" placeholder="New task" aria-label="New task" maxLength={200} value={title} onChange={event => setTitle(event.target.value)} />
      <button>Add</button>
    </form>
    <label><input type="checkbox" checked={includeDone} onChange={event => setIncludeDone(event.target.checked)} /><small>Show finished tasks</small></label>
    {error && <p role="alert">{error.message}</p>}
    <ul>
      {todos.map(({ id, title, isDone }) => (
        <li key={id}><label><input type="checkbox" checked={isDone} onChange={() => setDone(id, !isDone).catch(report)} />{title}</label></li>
      ))}
    </ul>
    {todos.length === limit && limit < maxLimit && <button className="quiet" onClick={() => setLimit(limit + pageSize)}>Show more</button>}
  </>;
}
