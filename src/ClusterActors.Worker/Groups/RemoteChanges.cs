using System.Text;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Exchange;

namespace ClusterActors.Worker.Groups;

/// <summary>
/// Adds connections of other workers to groups and removes them, and waits for the replies. Requests and replies travel
/// in order with the group messages (PROTOCOL.md section 4.13). Used by one actor.
/// </summary>
/// <param name="fleet">The other workers.</param>
internal sealed class RemoteChanges(GroupFleet fleet)
{
    private sealed record Pending(GroupCommands.Change Change, string Node, long DueTick, GroupPeer? Pinned);

    private const int TimeoutSeconds = 10;

    private readonly Dictionary<int, Pending> _pending = [];
    private int _lastTicket;
    private long _ticks;

    /// <summary>Whether no change waits for its confirmation.</summary>
    public bool IsIdle => _pending.Count == 0;

    /// <summary>Sends a change to the worker that holds the connection.</summary>
    public void Send(GroupCommands.Change change, TimeSpan now)
    {
        var (message, ticket) = (change.Message, _lastTicket = (_lastTicket + 1) & int.MaxValue);
        var node = ConnectionIds.NodeOf(message.Connection);

        // A group message that follows must not wait for that worker's next list of wanted groups.
        var pinned = message.Operation == GroupOperation.Add ? fleet.Find(node) : null;
        pinned?.Pin(GroupCodec.Hash(message.Group));
        _pending[ticket] = new Pending(change, node, _ticks + (long)(TimeSpan.FromSeconds(TimeoutSeconds) / WorkerLinks.TickInterval), pinned);
        fleet.SendTo(node, message with { Ticket = ticket }, change.Delivery, now);
        change.Delivery.Release();

        // A caller that cleans up after a crash has many such connections, and must not wait a tick for each.
        if (fleet.Find(node) is { Link.IsLost: true })
            Remove(ticket)!.TrySetResult(false);
    }

    /// <summary>Completes a change with the reply of its worker.</summary>
    public void Complete(string from, GroupMessage reply)
    {
        // The reply names the connection, because the ticket may be from before a restart of this worker.
        if (_pending.GetValueOrDefault(reply.Ticket) is not { } pending || pending.Node != from || pending.Change.Message.Connection != reply.Connection)
            return;
        var result = Remove(reply.Ticket)!;
        if (reply.Payload.IsEmpty)
            result.TrySetResult(reply.Operation == GroupOperation.Done);
        else
            result.TrySetException(new InvalidOperationException($"{from}: {Encoding.UTF8.GetString(reply.Payload.Span)}"));
    }

    /// <summary>Ends the changes that have timed out, or whose worker is gone.</summary>
    public void Tick()
    {
        _ticks++;
        foreach (var (ticket, pending) in _pending)
        {
            if (fleet.IsGone(pending.Node))
            {
                Remove(ticket)!.TrySetResult(false);
            }
            else if (_ticks >= pending.DueTick)
            {
                Remove(ticket)!.TrySetException(new TimeoutException(
                    $"{pending.Node} did not confirm within {TimeoutSeconds} s that the groups of connection "
                        + $"{pending.Change.Message.Connection} have changed. The change may still take effect."));
            }
        }
    }

    private TaskCompletionSource<bool>? Remove(int ticket)
    {
        if (!_pending.Remove(ticket, out var pending))
            return null;
        pending.Pinned?.Unpin(GroupCodec.Hash(pending.Change.Message.Group));
        return pending.Change.Result;
    }
}
