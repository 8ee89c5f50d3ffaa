import { connectRooms, type RoomRef } from "clusteractors";
import type { Column, Issue, IssueDetails, MoveIssueInput, Rooms, Status } from "./rooms.js";

export const rooms = connectRooms<Rooms>("/rooms");

export type WorkspaceRoom = RoomRef<Rooms["workspace"]>;

export const statusNames: Record<Status, string> = { Todo: "To do", Doing: "In progress", Done: "Done" };

// These two changes appear immediately. If the room refuses one, it disappears again.

export const moveIssue = (room: WorkspaceRoom, move: MoveIssueInput) => room.call("MoveIssue", move, {
  optimisticQueries: { GetBoard: board => moved(board, move), GetIssue: details => changed(details, move.id, { status: move.status }) },
});

export const assignIssue = (room: WorkspaceRoom, id: string, assignee: string | null) => room.call("AssignIssue", { id, assignee }, {
  optimisticQueries: { GetIssue: details => changed(details, id, { assignee }) },
});

function changed(details: IssueDetails, id: string, change: Partial<Issue>): IssueDetails {
  return details.issue?.id === id ? { ...details, issue: { ...details.issue, ...change } } : details;
}

function moved(board: readonly Column[], { id, status, after }: MoveIssueInput): readonly Column[] {
  const card = board.flatMap(column => column.cards.items).find(card => card.id === id);
  if (!card) return board;
  const waiting = { ...card, status, isWaiting: true };
  return board.map(column => {
    const items = column.cards.items.filter(other => other !== card);
    if (column.status === status) items.splice(items.findIndex(other => other.id === after) + 1, 0, waiting);
    return { ...column, cards: { items, total: column.cards.total + items.length - column.cards.items.length } };
  });
}
