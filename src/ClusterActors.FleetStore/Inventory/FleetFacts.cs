using System.Collections.Immutable;
using ClusterActors.FleetStore.Placement;
using ClusterActors.Manager.Leadership.Registers;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Rules;

namespace ClusterActors.FleetStore.Inventory;

/// <summary>What the leader knows about the data of the fleet at one moment.</summary>
/// <param name="Leader">Node id of the leader.</param>
/// <param name="Registers">All registers, by name.</param>
/// <param name="Workers">The workers in the manager's registry, by node id.</param>
internal sealed record FleetFacts(string Leader, ImmutableSortedDictionary<string, Register> Registers, ImmutableDictionary<string, WorkerFacts> Workers)
{
    /// <summary>The register that holds the time of the last backup, in Unix milliseconds.</summary>
    public const string BackupRegister = "backup";

    /// <summary>The register that lists the lost workers which an operator has decommissioned, separated by commas, the newest last.</summary>
    public const string DismissedRegister = "dismissed";

    // That many node ids fit into a register.
    private const int MaxDismissed = 60;

    private static readonly string OriginPrefix = OriginRegister.NameOf("");

    /// <summary>Whether all workers have had time to report.</summary>
    public bool IsSettled { get; init; }

    /// <summary>The number of replicas that the leader is configured with. It stands in for that of a primary that is gone.</summary>
    public int Copies { get; init; }

    /// <summary>The planner's view of the fleet store; null until it has read the registers.</summary>
    public PlacementStatus? Placement { get; init; }

    /// <summary>The database that has the fleet store; null if the workers have it.</summary>
    public DatabaseFacts? Database { get; init; }

    /// <summary>Whether the fleet store exists, but the planner has not described it yet.</summary>
    public bool LacksPlacement => Placement is null && Registers.ContainsKey(FleetPartitions.Origin);

    /// <summary>Whether the only voter needs a store, but waits for another worker or for an operator (rule B19).</summary>
    public bool AwaitsFounding => Placement is { AwaitsWorkers: true } || Worker(Leader).Origins.Any(store => store.Why == NewFleet.Problem);

    /// <summary>The workers in <see cref="DismissedRegister"/> that have not returned.</summary>
    public IEnumerable<string> Dismissed => ListedAsDismissed.Where(node => !Worker(node).IsLive);

    /// <summary>Whether a dismissed worker has returned. It must leave the list, or its next loss would go unreported.</summary>
    public bool HasDismissedReturned => ListedAsDismissed.Any(node => Worker(node).IsLive);

    private string[] ListedAsDismissed => Registers.GetValueOrDefault(DismissedRegister)?.Value?.Split(',', StringSplitOptions.RemoveEmptyEntries) ?? [];

    /// <summary>Returns the value of <see cref="DismissedRegister"/> for these workers. The managers have long forgotten the oldest.</summary>
    public static string WriteDismissed(IEnumerable<string> nodes) => string.Join(',', nodes.Distinct().TakeLast(MaxDismissed));

    /// <summary>The name of the register that holds the last worker that served a local store.</summary>
    public static string HomeRegisterOf(string origin) => "home/" + origin;

    /// <summary>Returns a worker. One that is not in the registry is not live.</summary>
    public WorkerFacts Worker(string node) => Workers.GetValueOrDefault(node) ?? new WorkerFacts(node);

    public long RevisionOf(string register) => Registers.GetValueOrDefault(register)?.Revision ?? 0;

    /// <summary>Returns every local store that has a register or that a live worker reports, by name.</summary>
    public ImmutableArray<LocalStoreFacts> LocalStores()
    {
        var reports = (
            from worker in Workers.Values.OrderBy(worker => worker.Node, StringComparer.Ordinal)
            where worker.IsLive
            from origin in worker.Origins
            where origin.State != OriginState.Elsewhere
            select new StoreReport(worker.Node, origin)).ToLookup(report => report.View.Origin, StringComparer.Ordinal);
        return
        [
            .. Registers.Keys
                .Where(name => name.StartsWith(OriginPrefix, StringComparison.Ordinal))
                .Select(name => name[OriginPrefix.Length..])
                .Union(reports.Select(group => group.Key))
                .Where(name => FleetPartitions.NumberOf(name) is null)
                .Order(StringComparer.Ordinal)
                .Select(name => StoreOf(name, [.. reports[name]])),
        ];
    }

    private LocalStoreFacts StoreOf(string name, ImmutableArray<StoreReport> reports)
    {
        var text = Registers.GetValueOrDefault(OriginRegister.NameOf(name))?.Value;
        var store = new LocalStoreFacts(name, Registers.GetValueOrDefault(HomeRegisterOf(name))?.Value ?? name, reports);
        try
        {
            var register = OriginRegister.Parse(text);
            return store with { Register = register, IsRetired = register.IsRetired };
        }
        catch (FormatException error)
        {
            return store with { RegisterError = error.Message };
        }
    }
}

/// <summary>A fleet's schema in PostgreSQL, why this node cannot use it, and when it was last exported.</summary>
internal sealed record DatabaseFacts(string Schema, string? Problem, DateTimeOffset? LastBackup);

/// <summary>A worker as the leader's manager knows it.</summary>
/// <param name="Node">Its node id.</param>
internal sealed record WorkerFacts(string Node)
{
    /// <summary>Its cluster address; null if that is unknown.</summary>
    public string? Address { get; init; }

    /// <summary>Whether it is a CshBBrain (Java) server.</summary>
    public bool IsCshBBrain { get; init; }

    /// <summary>Whether its reports arrive on time.</summary>
    public bool IsLive { get; init; }

    /// <summary>Whether it is not live although its status still arrives, as when one port is closed.</summary>
    public bool IsUnheard { get; init; }

    /// <summary>Whether it has left gracefully.</summary>
    public bool HasLeft { get; init; }

    /// <summary>The id of its current run.</summary>
    public string? Run { get; init; }

    public bool IsDecommissioned { get; init; }

    /// <summary>For how long it has been about to stop; null unless it has announced that.</summary>
    public TimeSpan? StoppingFor { get; init; }

    /// <summary>Free bytes on the disk of its local stores; null if that is unknown.</summary>
    public long? FreeBytes { get; init; }

    /// <summary>The stores in its last report.</summary>
    public IReadOnlyList<OriginView> Origins { get; init; } = [];

    public bool IsLeaving => IsDecommissioned || StoppingFor is not null;

    /// <summary>The state of its own local store; null if its handler uses none, so that it cannot hold any.</summary>
    public OriginState? OwnState => Origins.FirstOrDefault(origin => origin.Origin == Node)?.State;

    /// <summary>Whether local stores and their replicas can move to it.</summary>
    public bool AcceptsStores => IsLive && !IsLeaving && OwnState is not null;
}

/// <summary>A live worker's report on a store that it has or is fetching.</summary>
internal sealed record StoreReport(string Node, OriginView View);

/// <summary>A local store, according to its registers and the reports of live workers.</summary>
/// <param name="Name">The name of the store.</param>
/// <param name="Home">The last worker that served it. A custodian returns the store to this worker.</param>
/// <param name="Reports">The reports on it.</param>
internal sealed record LocalStoreFacts(string Name, string Home, ImmutableArray<StoreReport> Reports)
{
    public OriginRegister Register { get; init; } = OriginRegister.Empty;

    /// <summary>Why this version cannot parse the register; null if it can.</summary>
    public string? RegisterError { get; init; }

    public bool IsRetired { get; init; }

    /// <summary>The primary that the register names; null if it names none.</summary>
    public string? Primary => Register.Active?.Primary.Node;

    /// <summary>The report of that primary; null if it is gone or lacks the store.</summary>
    public OriginView? AtPrimary => Reports.FirstOrDefault(report => report.Node == Primary)?.View;

    /// <summary>The report of another worker that is taking over; null if there is none.</summary>
    public StoreReport? Successor => Reports.FirstOrDefault(report => report.Node != Primary && report.View.State != OriginState.Broken);

    /// <summary>The workers with an in-sync replica, according to the register.</summary>
    public IEnumerable<string> InSync => Register.Active?.Set.Replicas.Select(replica => replica.Node) ?? [];

    /// <summary>Whether the primary is live and has the store open, even if it rejects writes or is only its custodian.</summary>
    public bool IsOpen => AtPrimary?.State is OriginState.Serving or OriginState.Degraded or OriginState.Waiting;

    /// <summary>Whether the primary is gone or has lost the store. A full report may only have omitted it.</summary>
    public bool IsOrphaned(FleetFacts fleet) =>
        Primary is { } primary && AtPrimary is null && fleet.Worker(primary) is not { IsLive: true, Origins.Count: >= OriginView.MaxOrigins };
}
