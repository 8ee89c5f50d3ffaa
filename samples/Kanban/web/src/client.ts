import { connectRooms, type RoomRef } from "clusteractors";
import type { Board, MoveCardInput, Rooms } from "./rooms.js";

export const rooms = connectRooms<Rooms>("/rooms");

export type BoardRoom = RoomRef<Rooms["board"]>;

export const newId = () => Array.from(crypto.getRandomValues(new Uint8Array(8)), byte => byte.toString(16).padStart(2, "0")).join("");

// These two changes appear immediately. If the room refuses one, it disappears again.

export const moveCard = (room: BoardRoom, move: MoveCardInput) =>
  room.call("MoveCard", move, { optimistic: board => move.id in board.cards ? moved(board, move) : board });

export function addCard(room: BoardRoom, column: string, title: string, id = newId()) {
  return room.call("AddCard", { id, column, title }, {
    optimistic: board => moved({ ...board, cards: { ...board.cards, [id]: { title, notes: "" } } }, { id, column }),
  });
}

function moved(board: Board, { id, column, before }: MoveCardInput): Board {
  const columns = board.columns.map(({ name, cards }) => {
    const others = cards.filter(card => card !== id);
    const index = before ? others.indexOf(before) : -1;
    return { name, cards: name === column ? others.toSpliced(index < 0 ? others.length : index, 0, id) : others };
  });
  return { ...board, columns };
}
