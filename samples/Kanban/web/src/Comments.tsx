import { useHistory } from "clusteractors/react";
import { memo } from "react";
import type { BoardRoom } from "./client.ts";
import { Avatar, nameOf, TextForm, useReport } from "./parts.tsx";

const time = new Intl.DateTimeFormat(undefined, { month: "short", day: "numeric", hour: "numeric", minute: "2-digit" });

export const Comments = memo(({ room }: { room: BoardRoom }) => {
  const { entries, hasOlder, loadOlder } = useHistory(room, { last: 20 });
  const report = useReport();
  return (
    <aside className="comments">
      <h2>Comments</h2>
      <div className="feed">
        <div>
          {hasOlder && <button className="quiet older" onClick={() => loadOlder().catch(report)}>Show older comments</button>}
          {entries.length === 0 && <p className="hint">No comments yet.</p>}
          <ol>
            {entries.map(({ number, value: { author, text, at } }) => (
              <li key={number}>
                <Avatar user={author} />
                <span><b>{nameOf(author)}</b> <time dateTime={at}>{time.format(new Date(at))}</time></span>
                <p>{text}</p>
              </li>
            ))}
          </ol>
        </div>
      </div>
      <TextForm name="comment" label="Write a comment" action="Send" maxLength={1000} onSubmit={text => room.call("AddComment", { text })} />
    </aside>
  );
});
