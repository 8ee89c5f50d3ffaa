using System.Collections.Immutable;
using ClusterActors.Manager.Leadership.Rules;

namespace ClusterActors.Manager.Leadership.Database;

/// <summary>Chooses the nodes that this one dials: a few, with or without a leader, and all in the cases of D11. Pure.</summary>
internal sealed record LinkChoice
{
    /// <summary>How many of the oldest managers every node dials. A fleet with one more node is still a full mesh.</summary>
    public const int OldestManagers = 4;

    // The links outlast their reason, so that a fault that recurs does not have them opened again each time.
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

    /// <summary>The oldest manager that still writes. It can take over if all older ones are lost together.</summary>
    private string? OldestWriter { get; init; }

    /// <summary>The leader as of the newest change of the lease, and when its last status had arrived by then, if it was in contact.</summary>
    private (string? Leader, TimeSpan? HeardAt) LastRenewal { get; init; }

    /// <summary>When this node last had a reason to dial all managers; null if that was long ago.</summary>
    private TimeSpan? AllNeededAt { get; init; }

    /// <summary>Whether a fleet is so large that some of its managers get no reports from some of its nodes.</summary>
    public static bool IsPartial(DatabaseView view) =>
        view.Others.Length > OldestManagers && view.Others.Count(other => other.IsManager) >= OldestManagers;

    /// <summary>Returns the addresses to dial.</summary>
    /// <param name="announced">The nodes that have just been announced as the current or next leader.</param>
    public HashSet<string> Wanted(ICollection<string> announced)
    {
        var wanted = Managers
            .Where((name, age) => DialsAll || age < OldestManagers || name == OldestWriter || name == Successor || announced.Contains(name))
            .ToHashSet();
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
        var runs = view.Others.Where(other => other.IsManager && writers.ContainsKey(other.Run.Run)).Select(other => other.Run).ToList();
        var listed = runs.Select(run => run.Node);
        var leader = view.Lease?.Holder is { } holder && holder.Node != database.Self.Run.Node && writers.ContainsKey(holder.Run) ? holder.Node : null;
        var heardAt = peers.FirstOrDefault(peer => peer.Status.Address == leader)?.At;
        var isRenewed = database.UnchangedSince == now;

        // One renewal proves nothing: the leader may have died since, or have won just now.
        var isCutOff = isRenewed && leader is not null && LastRenewal == (leader, heardAt) && !(now - heardAt < settings.Validity);
        var leads = (view.Lease?.Holder?.Node ?? view.Lease?.Successor) == database.Self.Run.Node;
        var needsAll = leads || isCutOff || database.Standing.Candidate is not null || database.Leases.Shortest != database.Leases.Longest;
        return this with
        {
            // A copy of the database may list none of the nodes that can object to it (D8).
            Managers = [.. database.Standing.Candidate is null ? listed : Managers.Union(listed)],
            OldestWriter = runs.Where(run => now - writers[run.Run] < settings.ProvenLateAfter).Select(run => run.Node).FirstOrDefault(),
            Leader = leader,
            LastRenewal = isRenewed ? (leader, heardAt) : LastRenewal,
            Successor = view.Lease?.Successor,
            AllNeededAt = needsAll ? now : now - AllNeededAt < settings.Lease * LeasesUntilReleased ? AllNeededAt : null,
        };
    }
}
