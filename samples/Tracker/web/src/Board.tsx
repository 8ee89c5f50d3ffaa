import { useView } from "clusteractors/react";
import { memo, useState, type KeyboardEvent } from "react";
import { moveIssue, statusNames } from "./client.ts";
import { AddForm } from "./forms.tsx";
import { moveByKey, useDrag } from "./moves.ts";
import { CardText, count, IssueLink, PagedList, pageSize, Problem } from "./parts.tsx";
import type { Card, MoveIssueInput } from "./rooms.js";
import { linkTo, useRoute } from "./route.ts";
import { track } from "./unsaved.tsx";
import type { PageProps } from "./WorkspacePage.tsx";

export function Board({ room, workspace, project }: PageProps & { project: string }) {
  const route = useRoute();
  const [limit, setLimit] = useState(pageSize);

  // One query has all columns, so a moving card is never in two of them, or in none.
  const { view: board = [], error } = useView(room.query("GetBoard", { project, limit }), { keepPrevious: true });
  const move = (input: MoveIssueInput) => track(`Move ${input.id}`, moveIssue(room, input));
  const { drag, onPointerDown } = useDrag(move, limit);
  const dragged = drag && board.flatMap(column => column.cards.items).find(card => card.id === drag.id);
  const [announcement, announce] = useState("");

  function onKeyDown(event: KeyboardEvent) {
    const id = (event.target as HTMLElement).closest(".grip")?.parentElement?.dataset.card;
    const next = id && !event.altKey && moveByKey(board, id, event.key);
    if (!next) return;
    event.preventDefault();
    move(next.move);
    announce(`${id}: ${statusNames[next.move.status]}, position ${next.index + 1}`);
    requestAnimationFrame(() => document.activeElement?.scrollIntoView({ block: "nearest", inline: "nearest" }));
  }

  return <>
    <header>
      {workspace.projects.map(({ key, name }) => (
        <a key={key} id={`project-${key}`} href={linkTo({ ...route, project: key })} aria-current={key === project}>{name}</a>
      ))}
    </header>
    <Problem error={error} />
    <div className="columns" data-dragging={drag !== undefined} onPointerDown={onPointerDown} onKeyDown={onKeyDown}>
      {board.map(({ status, cards }) => (
        <section key={status} className="column" data-column={status} aria-label={statusNames[status]}>
          <h2><i className="dot" data-status={status} /> {statusNames[status]} <small>{count(cards.total)}</small></h2>
          <AddForm
            draftKey={`${route.workspace}/${project}/${status}`} name="issue" label="New issue" maxLength={200}
            onAdd={title => room.call("AddIssue", { project, status, title })} />
          <div className="cards">
            <PagedList
              page={cards} onLimit={setLimit} data-drop={drag?.move?.status === status && !drag.move.after}
              row={card => <CardItem key={card.id} card={card} isDragged={drag?.id === card.id} isDropAfter={drag?.move?.after === card.id} />} />
          </div>
        </section>
      ))}
    </div>
    {dragged && <div className="card ghost" style={drag.box}><a><CardText card={dragged} /></a></div>}
    <p className="unseen" role="status">{announcement}</p>
  </>;
}

// Results share their unchanged parts, so only the cards that have changed are rendered again.
const CardItem = memo(({ card, isDragged, isDropAfter }: { card: Card; isDragged: boolean; isDropAfter: boolean }) => (
  <li className="card" data-card={card.id} data-dragged={isDragged} data-drop={isDropAfter} aria-busy={"isWaiting" in card}>
    <IssueLink issue={card.id}><CardText card={card} /></IssueLink>
    <button id={`move-${card.id}`} className="grip" aria-label={`Move ${card.id} with the arrow keys`} title="Drag, or use the arrow keys" />
  </li>
));
