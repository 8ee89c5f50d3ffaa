using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Links;

/// <summary>
/// The pending replies of a link. Replies to requests without <c>seq</c> are sent in request order, and the others as
/// they complete (PROTOCOL.md section 3).
/// </summary>
internal sealed class PendingReplyQueue
{
    private sealed class Entry(Message request)
    {
        public Message Request { get; } = request;

        public Reply? Reply { get; set; }
    }

    private readonly Queue<Entry> _inOrder = new();
    private int _withSeq;

    public int Count => _inOrder.Count + _withSeq;

    public void Add(Message request)
    {
        if (request.Seq is null)
            _inOrder.Enqueue(new Entry(request));
        else
            _withSeq++;
    }

    /// <summary>Completes a request, which must be the object that was added.</summary>
    /// <returns>The replies that can be sent now, in order.</returns>
    public IReadOnlyList<Reply> Complete(Message request, Reply reply)
    {
        if (request.Seq is not null)
        {
            _withSeq--;
            return [reply];
        }

        foreach (var entry in _inOrder)
        {
            if (ReferenceEquals(entry.Request, request))
                entry.Reply = reply;
        }

        var ready = new List<Reply>();
        while (_inOrder.TryPeek(out var first) && first.Reply is { } answer)
        {
            _inOrder.Dequeue();
            ready.Add(answer);
        }

        return ready;
    }
}
