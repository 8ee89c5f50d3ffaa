import { memo, useLayoutEffect, useState, type KeyboardEvent, type SubmitEvent } from "react";
import { addCard, moveCard, type BoardRoom } from "./client.ts";
import { moveByKey, useDrag } from "./moves.ts";
import { Dialog, TextForm, useReport } from "./parts.tsx";
import type { Board, Card, MoveCardInput } from "./rooms.js";

export function Columns({ room, board }: { room: BoardRoom; board: Board }) {
  const report = useReport();
  const move = (input: MoveCardInput) => moveCard(room, input).catch(report);
  const { drag, onPointerDown } = useDrag(move);
  const [editedId, setEditedId] = useState("");
  const [keyMove, setKeyMove] = useState<MoveCardInput>();
  const edited = board.cards[editedId];
  const place = keyMove && placeOf(board, keyMove.id);

  function onKeyDown(event: KeyboardEvent) {
    const id = (event.target as HTMLElement).closest(".grip")?.parentElement?.dataset.card;
    const input = id && moveByKey(board, id, event.key);
    if (!input) return;
    event.preventDefault();
    setKeyMove(input);
    move(input);
  }

  // A card in another column is a new element, which needs the focus again. That lasts until the user moves the focus away.
  useLayoutEffect(() => {
    const grip = keyMove && document.querySelector<HTMLElement>(`[data-card="${keyMove.id}"] .grip`);
    grip?.focus();
    grip?.scrollIntoView({ block: "nearest", inline: "nearest" });
  }, [keyMove, place]);

  return <>
    <div className="columns" data-dragging={drag !== undefined} onPointerDown={onPointerDown} onKeyDown={onKeyDown} onBlur={() => setKeyMove(undefined)}>
      {board.columns.map(({ name, cards }) => {
        const isTarget = drag?.move?.column === name;
        return (
          <section key={name} className="column" data-column={name} aria-label={name}>
            <h2>{name} <small>{cards.length}</small></h2>
            <ol data-drop={isTarget && !drag.move?.before}>
              {cards.map(id => (
                <CardItem key={id} id={id} card={board.cards[id]!} isDragged={drag?.id === id} isDropBefore={drag?.move?.before === id} onEdit={setEditedId} />
              ))}
            </ol>
            <TextForm name="card" label="Add a card" action="Add" maxLength={200} onSubmit={title => addCard(room, name, title)} />
          </section>
        );
      })}
    </div>
    {drag && <div className="card ghost" style={drag.box}><b>{board.cards[drag.id]?.title}</b></div>}
    <p className="unseen" role="status">{place}</p>
    {edited && <CardDialog room={room} id={editedId} card={edited} onClose={() => setEditedId("")} />}
  </>;
}

function placeOf(board: Board, id: string) {
  const column = board.columns.find(({ cards }) => cards.includes(id));
  return column && `${column.name}, position ${column.cards.indexOf(id) + 1}`;
}

type CardItemProps = { id: string; card: Card; isDragged: boolean; isDropBefore: boolean; onEdit(id: string): void };

// Views share their unchanged parts, so only the cards that have changed are rendered again.
const CardItem = memo(({ id, card, isDragged, isDropBefore, onEdit }: CardItemProps) => (
  <li className="card" data-card={id} data-dragged={isDragged} data-drop={isDropBefore}>
    <button className="text" onClick={() => onEdit(id)}>
      <b>{card.title}</b>
      {card.notes && <span>{card.notes.slice(0, 120)}</span>}
    </button>
    <button className="grip" aria-label={`Move ${card.title} with the arrow keys`} title="Drag, or use the arrow keys" />
  </li>
));

function CardDialog({ room, id, card, onClose }: { room: BoardRoom; id: string; card: Card; onClose(): void }) {
  const report = useReport();
  const [title, setTitle] = useState(card.title);
  const [notes, setNotes] = useState(card.notes);

  // When the call resolves, the board behind the dialog already shows the change.
  function save(event: SubmitEvent) {
    event.preventDefault();
    room.call("EditCard", { id, title, notes }).then(onClose, report);
  }

  return (
    <Dialog title="Edit the card" onClose={onClose}>
      <form className="editor" onSubmit={save}>
        <label>Title <input name="title" required maxLength={200} value={title} onChange={event => setTitle(event.target.value)} /></label>
        <label>Notes <textarea name="notes" rows={6} maxLength={4000} value={notes} onChange={event => setNotes(event.target.value)} /></label>
        <footer>
          <button type="button" className="quiet danger" onClick={() => room.call("RemoveCard", { id }).catch(report)}>Delete</button>
          <button disabled={!title.trim()}>Save</button>
        </footer>
      </form>
    </Dialog>
  );
}
