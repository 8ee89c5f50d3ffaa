// Turns drags and arrow keys into moves.
import { useEffect, useEffectEvent, useState, type CSSProperties, type PointerEvent as ReactPointerEvent } from "react";
import type { Board, MoveCardInput } from "./rooms.js";

export function moveByKey({ columns }: Board, id: string, key: string): MoveCardInput | undefined {
  const x = columns.findIndex(column => column.cards.includes(id));
  const { name, cards } = columns[x]!;
  const y = cards.indexOf(id);
  if (key === "ArrowUp" && y > 0) return { id, column: name, before: cards[y - 1] };
  if (key === "ArrowDown" && y < cards.length - 1) return { id, column: name, before: cards[y + 2] };
  const next = key === "ArrowLeft" ? columns[x - 1] : key === "ArrowRight" ? columns[x + 1] : undefined;
  return next && { id, column: next.name, before: next.cards[y] };
}

type Point = { clientX: number; clientY: number };
type Press = Point & { id: string; pointerId: number; card: DOMRect };
type Drag = { id: string; box: CSSProperties; move?: MoveCardInput };

// In pixels: a shorter movement is a click, and a pointer this near to an edge scrolls by that step per frame.
const minDistance = 5, edge = 40, scrollStep = 10;

/** A mouse drags a card anywhere. A finger drags it by its grip, so that it can still scroll the column. */
export function useDrag(onDrop: (move: MoveCardInput) => void) {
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
      setDrag({ id, box, move: moveTo(pointer, id) });
    });
    on("pointermove", event => {
      if (pointer || Math.hypot(event.clientX - press.clientX, event.clientY - press.clientY) >= minDistance) pointer = event;
    });
    on("pointerup", event => {
      const move = pointer && moveTo(event, id);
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
  }, [press]);

  function onPointerDown({ target, button, pointerType, pointerId, clientX, clientY }: ReactPointerEvent) {
    const card = (target as HTMLElement).closest<HTMLElement>("[data-card]");
    if (card && button === 0 && (pointerType === "mouse" || (target as HTMLElement).matches(".grip")))
      setPress({ id: card.dataset.card!, card: card.getBoundingClientRect(), pointerId, clientX, clientY });
  }

  return { drag, onPointerDown };
}

// The space below a short column counts as that column.
const columnAt = ({ clientX }: Point) => [...document.querySelectorAll<HTMLElement>("[data-column]")].find(column => {
  const { left, right } = column.getBoundingClientRect();
  return left <= clientX && clientX <= Math.min(right, column.parentElement!.getBoundingClientRect().right);
});

function moveTo(point: Point, id: string): MoveCardInput | undefined {
  const column = columnAt(point);
  if (!column) return;
  const before = [...column.querySelectorAll<HTMLElement>("[data-card]")].find(card => {
    const { top, height } = card.getBoundingClientRect();
    return card.dataset.card !== id && point.clientY < top + height / 2;
  });
  return { id, column: column.dataset.column!, before: before?.dataset.card };
}

function scrollNearEdges(point: Point) {
  const step = (at: number, start: number, end: number) => at < start + edge ? -scrollStep : at > end - edge ? scrollStep : 0;
  const columns = document.querySelector(".columns")!;
  const { left, right } = columns.getBoundingClientRect();
  columns.scrollLeft += step(point.clientX, left, right);

  const list = columnAt(point)?.querySelector("ol");
  if (!list) return;
  const { top, bottom } = list.getBoundingClientRect();
  list.scrollTop += step(point.clientY, top, bottom);
}
