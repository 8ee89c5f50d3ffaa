using System.Collections.Immutable;
using ClusterActors.Manager.Leadership.Rules;

namespace ClusterActors.Manager.Leadership.Database;

/// <summary>Chooses the nodes that this one dials: a few while it follows a working leader, and otherwise all (D11). Pure.</summary>
internal sealed record LinkChoice
{
    /// <summary>How many of the oldest managers every node dials. A fleet with one more node is still a full mesh.</summary>
    public const int OldestManagers = 4;

    // The links outlast their reason, so that a leader that is late now and then does not have them opened again each time.
    private const int LeasesUntilReleased = 2;

    public static readonly LinkChoice None = new();

    /// <summary>The listed managers that have been seen to write to the database (D7), the oldest first.</summary>
    public ImmutableArray<string> Managers { get; private init; } = [];

    /// <summary>Whether this node dials all <see cref="Managers"/>.</summary>
    public bool DialsAll => AllNeededAt is not null;

    /// <summary>The leader, if it is another node that has been seen to write to the database.</summary>
    private string? Leader { get; init; }

    /// <summary>The node to which the lease has been released, if any.</summary>
    private string? Successor { get; init; }

    /// <summary>When this node last had a reason to dial all managers; null if that was long ago.</summary>
    private TimeSpan? AllNeededAt { get; init; }

    /// <summary>Whether a fleet is so large that some of its managers get no reports from some of its nodes.</summary>
    public static bool IsPartial(DatabaseView view) =>
        view.Others.Length > OldestManagers && view.Others.Count(other => other.IsManager) >= OldestManagers;

    /// <summary>Returns the addresses to dial.</summary>
    /// <param name="announced">The nodes that have just been announced as the current or next leader.</param>
    public HashSet<string> Wanted(ICollection<string> announced)
    {
        var wanted = Managers.Where((name, age) => DialsAll || age < OldestManagers || name == Successor || announced.Contains(name)).ToHashSet();
        if (Leader is not null)
            wanted.Add(Leader);
        return wanted;
    }

    /// <summary>Records a request that has failed, or whose reply this node has refused.</summary>
    public LinkChoice Failed(TimeSpan now) => this with { AllNeededAt = now };

    /// <summary>Records the newest reply.</summary>
    /// <param name="database">The state that includes the reply.</param>
    /// <param name="peers">The nodes that this one is in contact with.</param>
    /// <param name="settings">The timings.</param>
    /// <param name="now">The current time.</param>
    public LinkChoice Observe(DatabaseState database, ImmutableArray<KnownServer> peers, LeadershipSettings settings, TimeSpan now)
    {
        var view = database.View!;
        var writers = database.Standing.Writers;
        var listed = view.Others.Where(other => other.IsManager && writers.ContainsKey(other.Run.Run)).Select(other => other.Run.Node);
        var needsAll = !FollowsWorkingLeader(database, peers, settings, now) || database.Standing.Candidate is not null || IsMixed(database, peers);
        return this with
        {
            // A copy of the database may list none of the nodes that can object to it (D8).
            Managers = [.. database.Standing.Candidate is null ? listed : Managers.Union(listed)],
            Leader = view.Lease?.Holder is { } holder && holder.Node != database.Self.Run.Node && writers.ContainsKey(holder.Run) ? holder.Node : null,
            Successor = view.Lease?.Successor,
            AllNeededAt = needsAll ? now : now - AllNeededAt < settings.Lease * LeasesUntilReleased ? AllNeededAt : null,
        };
    }

    /// <summary>Both limits are well below a lease, so the links are open before a candidate may take over (D3) or a side is counted (D9).</summary>
    private static bool FollowsWorkingLeader(DatabaseState database, ImmutableArray<KnownServer> peers, LeadershipSettings settings, TimeSpan now) =>
        (database.View!.Lease?.Holder?.Node ?? database.View.Lease?.Successor) is { } leader
        && now - database.UnchangedSince < settings.ProvenLateAfter
        && peers.Any(peer => peer.Status.Address == leader && now - peer.At < settings.Validity);

    /// <summary>Whether the nodes have different leases (D10), or one is older than version 0.10 and expects the reports of all.</summary>
    private static bool IsMixed(DatabaseState database, ImmutableArray<KnownServer> peers) =>
        database.Leases.Shortest != database.Leases.Longest || peers.Any(peer => peer.Status.Lease is null);
}
