// Turns drags and arrow keys into moves.
import { useEffect, useEffectEvent, useState, type CSSProperties, type PointerEvent as ReactPointerEvent } from "react";
import type { Column, MoveIssueInput, Status } from "./rooms.js";

/** Up and down swap a card with its neighbour. Left and right put it at the top of the next column. */
export function moveByKey(board: readonly Column[], id: string, key: string) {
  const x = board.findIndex(column => column.cards.items.some(card => card.id === id));
  const y = board[x]!.cards.items.findIndex(card => card.id === id);
  const [toX = -1, index = -1] = { ArrowUp: [x, y - 1], ArrowDown: [x, y + 1], ArrowLeft: [x - 1, 0], ArrowRight: [x + 1, 0] }[key] ?? [];
  const column = board[toX];
  const others = column?.cards.items.filter(card => card.id !== id) ?? [];
  if (column && index >= 0 && index <= others.length) return { index, move: { id, status: column.status, after: others[index - 1]?.id } };
}

type Point = { clientX: number; clientY: number };
type Press = Point & { id: string; pointerId: number; card: DOMRect };
type Drag = { id: string; box: CSSProperties; move?: MoveIssueInput };

// In pixels: a shorter movement is a click, and a pointer this near to an edge scrolls by that step per frame.
const minDistance = 5, edge = 40, scrollStep = 10, halfGap = 7;

/** A mouse drags a card anywhere. A finger drags it by its grip, so that it can still scroll the column. */
export function useDrag(onDrop: (move: MoveIssueInput) => void, limit: number) {
  const [press, setPress] = useState<Press>();
  const [drag, setDrag] = useState<Drag>();
  const drop = useEffectEvent(onDrop);

  // The listeners are on the window, because another user can move the card's element away meanwhile.
  useEffect(() => {
    if (!press) return;
    const { id, card } = press;
    const listeners = new AbortController();
    const on = (type: "pointermove" | "pointerup" | "pointercancel", listener: (event: PointerEvent) => void) =>
      addEventListener(type, event => event.pointerId === press.pointerId && listener(event), { signal: listeners.signal });
    let pointer: Point | undefined;

    let frame = requestAnimationFrame(function draw() {
      frame = requestAnimationFrame(draw);
      if (!pointer) return;
      scrollNearEdges(pointer);
      const box = { left: card.left + pointer.clientX - press.clientX, top: card.top + pointer.clientY - press.clientY, width: card.width };
      setDrag({ id, box, move: moveTo(pointer, id, limit) });
    });
    on("pointermove", event => {
      if (pointer || Math.hypot(event.clientX - press.clientX, event.clientY - press.clientY) >= minDistance) pointer = event;
    });
    on("pointerup", event => {
      const move = pointer && moveTo(event, id, limit);
      if (move) drop(move);
      setPress(undefined);
    });
    on("pointercancel", () => setPress(undefined));
    addEventListener("keydown", event => event.key === "Escape" && setPress(undefined), { signal: listeners.signal });

    return () => {
      listeners.abort();
      cancelAnimationFrame(frame);
      setDrag(undefined);
    };
  }, [press, limit]);

  function onPointerDown({ target, button, pointerType, pointerId, clientX, clientY }: ReactPointerEvent) {
    const card = (target as HTMLElement).closest<HTMLElement>("[data-card]");
    if (card && button === 0 && (pointerType === "mouse" || (target as HTMLElement).matches(".grip")))
      setPress({ id: card.dataset.card!, card: card.getBoundingClientRect(), pointerId, clientX, clientY });
  }

  return { drag, onPointerDown };
}

// The space below a short column, and half of the gap beside it, count as that column.
const columnAt = ({ clientX }: Point) => [...document.querySelectorAll<HTMLElement>("[data-column]")].find(column => {
  const { left, right } = column.getBoundingClientRect();
  return left - halfGap <= clientX && clientX <= right + halfGap;
});

function moveTo(point: Point, id: string, limit: number): MoveIssueInput | undefined {
  const column = columnAt(point);
  if (!column) return;

  // A card must land within the limit of the query, or it would leave the page.
  const others = [...column.querySelectorAll<HTMLElement>("[data-card]")].filter(card => card.dataset.card !== id).slice(0, limit - 1);
  const after = others.findLast(card => {
    const { top, height } = card.getBoundingClientRect();
    return point.clientY > top + height / 2;
  });
  return { id, status: column.dataset.column as Status, after: after?.dataset.card };
}

function scrollNearEdges(point: Point) {
  const step = (at: number, start: number, end: number) => at < start + edge ? -scrollStep : at > end - edge ? scrollStep : 0;
  const columns = document.querySelector(".columns")!;
  const { left, right } = columns.getBoundingClientRect();
  columns.scrollLeft += step(point.clientX, left, right);

  const list = columnAt(point)?.querySelector(".cards");
  if (!list) return;
  const { top, bottom } = list.getBoundingClientRect();
  list.scrollTop += step(point.clientY, top, bottom);
}
