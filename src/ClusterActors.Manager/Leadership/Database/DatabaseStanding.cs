using System.Collections.Immutable;

namespace ClusterActors.Manager.Leadership.Database;

/// <summary>
/// Compares what the database shows with what the links show: which nodes use the same live database (D7), whether this node has been
/// led to another one (D8), and on which side of a partition it is (D9). Pure. Times are on this node's clock.
/// </summary>
internal sealed record DatabaseStanding
{
    public static readonly DatabaseStanding None = new();

    // A node that loses the database and a link together may still reconnect for this long.
    private const int LeasesUntilForgotten = 60;

    // Shares of a lease. A working node writes every 0.2 L, so it has written within the first, and that write is reported within the second.
    private const double WriteWithin = 0.4;
    private const double ReportWithin = 0.6;

    /// <summary>The runs that this node has seen write to its database, and when it last did.</summary>
    public ImmutableDictionary<string, TimeSpan> Writers { get; private init; } = ImmutableDictionary<string, TimeSpan>.Empty;

    /// <summary>The node that shows that this one has been led to another database; null if there is none.</summary>
    public PeerStatus? Witness { get; private init; }

    /// <summary>When the heartbeat and the store last worked; null if they never have.</summary>
    public TimeSpan? WorkedAt { get; private init; }

    /// <summary>The address of a leader that renews its lease but cannot be reached, and since when that is so.</summary>
    public (string Leader, TimeSpan Since)? CutOff { get; private init; }

    /// <summary>The number of nodes that this one is in contact with, including itself.</summary>
    public int Side { get; private init; }

    /// <summary>The number of nodes that write to the database, but send this one no status.</summary>
    public int Silent { get; private init; }

    /// <summary>Since when more nodes have been silent on the links, while they write to the database, than are on this node's side.</summary>
    private TimeSpan? OutnumberedSince { get; init; }

    /// <summary>The <see cref="DatabaseView.Identity"/> that this node takes for its fleet's.</summary>
    private string? Home { get; init; }

    /// <summary>Another identity that replies now, and since when.</summary>
    private (string To, TimeSpan At)? Move { get; init; }

    private bool IsWorking { get; init; }

    /// <summary>When the first reply after the last stall arrived.</summary>
    private TimeSpan? ResumedAt { get; init; }

    /// <summary>The identity of the database that replies, until this node has accepted it; otherwise null.</summary>
    public string? Candidate => Move?.To;

    /// <summary>Why this node must not use the database that replies; null if it may.</summary>
    public string? Objection => ObjectionOf(Witness);

    /// <summary>
    /// Returns why the store must not use a connection to this server now; null if it may. A new server waits until no other node reports
    /// a different one, which takes a moment after a real failover.
    /// </summary>
    public string? ObjectionTo(string server, IEnumerable<KnownServer> linked, TimeSpan lease, TimeSpan now) =>
        Witness is not null || Home is null || IsOn(Home, server)
            ? Objection
            : ObjectionOf(linked.FirstOrDefault(peer => now - peer.At < lease && peer.Status.Database is { } other && !IsOn(other, server))?.Status);

    /// <summary>The identity to report to other nodes; null unless the database works.</summary>
    public string? InUse(TimeSpan lease, TimeSpan now) => Move is null && IsWorking && !IsOverdue(lease, now) ? Home : null;

    /// <summary>Whether the database has not worked for longer than one lost connection explains.</summary>
    public bool IsOverdue(TimeSpan lease, TimeSpan now) => !(now - WorkedAt < lease * WriteWithin);

    /// <summary>Whether this node has stalled within the last lease, so that it may not have linked to the leader yet.</summary>
    public bool IsResuming(TimeSpan lease, TimeSpan now) => HasStalled(lease, now) || now - ResumedAt <= lease;

    /// <summary>Whether the silent nodes may be about to report that they are the larger side. That takes them less than two leases.</summary>
    public bool MayBeOutnumbered(TimeSpan lease, TimeSpan now) => now - OutnumberedSince < lease * 1.5;

    /// <summary>Records a request that has failed.</summary>
    public DatabaseStanding Failed() => this with { IsWorking = false, CutOff = null };

    /// <summary>Records which database has replied. A new one becomes the fleet's unless another node goes on using a different one (D8).</summary>
    public DatabaseStanding Locate(string identity, ImmutableArray<KnownServer> peers, TimeSpan lease, TimeSpan now)
    {
        var since = Move is { } move && move.To == identity ? move.At : now;

        // A witness stays one through an outage of the live database, so that the copy cannot take its place. It ends when it has
        // been led here too, because two nodes could otherwise wait for each other for ever.
        var witness = peers.FirstOrDefault(peer => (peer.Status.Run == Witness?.Run && peer.Status.NextDatabase != identity)
            || (peer.Status.Database is not null && peer.At - since > lease * ReportWithin));
        return Home is null || Home == identity || peers.Any(peer => peer.Status.Database == identity) || (witness is null && now - since > lease)
            ? this with { Home = identity, Move = null, Witness = null }
            : this with { Move = (identity, since), Witness = witness?.Status };
    }

    /// <summary>Records a reply that this node has accepted.</summary>
    /// <param name="before">The previous reply, if any.</param>
    /// <param name="view">The reply.</param>
    /// <param name="peers">The nodes that this one is in contact with.</param>
    /// <param name="leader">The address of another node that has or is given the lease, if that was written recently.</param>
    /// <param name="lease">The length of a lease.</param>
    /// <param name="now">The current time.</param>
    public DatabaseStanding Observe(DatabaseView? before, DatabaseView view, ImmutableArray<KnownServer> peers, string? leader, TimeSpan lease, TimeSpan now)
    {
        // A copy has the rows of the live nodes, but they never change in it (D7). The nodes that do write to it are another fleet.
        var isComparable = Move is null && before?.Identity == view.Identity;
        var written = view.Heartbeats.Where(row => isComparable && row.Value != before!.Heartbeats.GetValueOrDefault(row.Key));
        var writers = Writers
            .RemoveRange(Writers.Where(writer => now - writer.Value > lease * LeasesUntilForgotten).Select(writer => writer.Key))
            .SetItems(written.Select(row => KeyValuePair.Create(row.Key, now)));
        var heard = peers.Where(peer => now - peer.At < lease * ReportWithin).Select(peer => peer.Status.Run).ToHashSet();
        var silent = writers.Count(writer => now - writer.Value < lease * WriteWithin && !heard.Contains(writer.Key));

        // A node that follows a leader is linked to few others (D11), so their silence means nothing.
        var followsLeader = peers.Any(peer => peer.Status.Address == leader && heard.Contains(peer.Status.Run));

        // A silent node that writes again after a stall reports its side a lease later, so the wait for that begins again.
        var hasReturned = written.Any(row => !heard.Contains(row.Key) && now - Writers.GetValueOrDefault(row.Key, now) > lease * ReportWithin);
        var outnumberedSince = hasReturned ? now : OutnumberedSince ?? now;

        var hasStalled = HasStalled(lease, now);
        var cutOffSince = hasStalled ? now : CutOff?.Since ?? now;
        return this with
        {
            ResumedAt = hasStalled ? now : ResumedAt,
            Writers = writers,
            WorkedAt = view.StoreProblem is null ? now : WorkedAt,
            IsWorking = view.StoreProblem is null,
            Side = peers.Length + 1,
            Silent = silent,
            OutnumberedSince = !followsLeader && silent > heard.Count + 1 ? outnumberedSince : null,
            CutOff = leader is null || peers.Any(peer => peer.Status.Address == leader) ? null : (leader, cutOffSince),
        };
    }

    // A node that has stalled could not have received a status meanwhile.
    private bool HasStalled(TimeSpan lease, TimeSpan now) => IsWorking && now - WorkedAt > lease;

    private static bool IsOn(string identity, string server) => identity.StartsWith(server, StringComparison.Ordinal);

    private static string? ObjectionOf(PeerStatus? witness) => witness is null
        ? null
        : $"the connection string now leads to another server or schema, while {witness.Node} still uses the previous one. "
            + "If this lasts, point it at the live database, or stop the old primary";
}
