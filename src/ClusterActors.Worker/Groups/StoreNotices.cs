using ClusterActors.Protocol.Messages;

namespace ClusterActors.Worker.Groups;

/// <summary>
/// Tells the workers that watch the fleet store in a database when to poll it (PROTOCOL.md section 4.13). A notice that is lost is
/// not repeated, because their next regular poll finds the change. Used by one actor.
/// </summary>
internal sealed class StoreNotices(Interest interest, GroupFleet fleet, InterestPublisher publisher)
{
    private static readonly ulong Hash = GroupCodec.Hash(GroupName.Store);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    // The workers that have not answered their last notice, and whether another one is due.
    private readonly Dictionary<string, bool> _unanswered = new(StringComparer.Ordinal);
    private Func<Task>? _listener;

    /// <inheritdoc cref="Core.Worker.IStoreNotices.Listen"/>
    public void Listen(Func<Task>? listener)
    {
        if (_listener is not null)
            interest.Remove(GroupName.Store);
        if ((_listener = listener) is not null)
            interest.Add(GroupName.Store);
        publisher.TurnOn();
        publisher.Publish();
    }

    /// <inheritdoc cref="Core.Worker.IStoreNotices.Announce"/>
    public void Announce(bool isWatched)
    {
        if (isWatched)
            publisher.TurnOn();
        foreach (var peer in fleet.Peers)
            Notify(peer);
    }

    /// <summary>Handles another worker's notice, and answers it when the listener is ready for the next one.</summary>
    public async Task ReceiveAsync(Action answer)
    {
        await (_listener?.Invoke() ?? Task.CompletedTask).ConfigureAwait(false);
        answer();
    }

    private void Notify(GroupPeer peer)
    {
        if (!peer.HasAskedFor(Hash))
            return;
        if (!_unanswered.TryAdd(peer.Node, false))
        {
            _unanswered[peer.Node] = true;
            return;
        }

        fleet.Ask(peer, new GroupContent.StoreChanged(), Timeout, reply =>
        {
            if (_unanswered.Remove(peer.Node, out var isDue) && isDue && reply.IsAnswered)
                Notify(peer);
        });
    }
}
