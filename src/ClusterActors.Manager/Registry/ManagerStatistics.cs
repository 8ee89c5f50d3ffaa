using Akka.Actor;
using ClusterActors.Core.Hosting;
using ClusterActors.Protocol.Messages;
using static ClusterActors.Manager.Registry.ManagerQueries;

namespace ClusterActors.Manager.Registry;

/// <summary>The manager's counters and latest state, for metrics. Only the manager writes them; any thread can read.</summary>
internal sealed class ManagerStatistics
{
    private ManagerState? _state;
    private long _granted;
    private long _withoutCapacity;
    private long _invalid;
    private long _withoutAuthority;

    /// <summary>The figures of the node in an actor system.</summary>
    public static ManagerStatistics Of(ActorSystem system) => NodeParts.GetOrAdd(system, static _ => new ManagerStatistics());

    /// <summary>Whether this node is a manager.</summary>
    public bool IsManager => Volatile.Read(ref _state) is not null;

    /// <summary>The registered servers, with their standing at the last evaluation. Empty unless this node is a manager.</summary>
    public IEnumerable<ServerEntry> Servers => Volatile.Read(ref _state)?.Registry.Servers ?? [];

    /// <summary>The <see cref="LostInstances.Streak"/>. Null unless this node is a manager on PostgreSQL.</summary>
    public long? CrashStreak => Volatile.Read(ref _state) is { Settings.IsOnDatabase: true } state ? state.Lost.Streak : null;

    /// <summary>Counts the listed servers that stopped reporting without leaving gracefully. Null unless this node is a manager.</summary>
    /// <param name="dismissed">The node ids that do not count.</param>
    public long? LostServers(IReadOnlyList<string> dismissed) =>
        Sum(server => server.Eligibility >= Eligibility.Late && server.Presence != Presence.Left && !dismissed.Contains(server.Node), (_, _) => 1);

    /// <summary>Allocation requests that were granted.</summary>
    public long Granted => Volatile.Read(ref _granted);

    /// <summary>Requests for which no worker had room.</summary>
    public long WithoutCapacity => Volatile.Read(ref _withoutCapacity);

    /// <summary>Invalid requests.</summary>
    public long Invalid => Volatile.Read(ref _invalid);

    /// <summary>Requests that arrived while this node was not the leader.</summary>
    public long WithoutAuthority => Volatile.Read(ref _withoutAuthority);

    /// <summary>Leases that were not claimed in time. Null unless this node is a manager.</summary>
    public long? UnclaimedLeases => Volatile.Read(ref _state)?.Claims.UnclaimedCount;

    /// <summary>Total clients of the servers that are not unreachable or gone. Null unless this node is a manager.</summary>
    public long? ClientCount => Sum(server => server.Eligibility < Eligibility.Unreachable, (server, _) => Math.Max(0, server.Report.ClientCount));

    /// <summary>Total capacity of the workers that are up, also behind a load balancer. Null unless this node is a manager.</summary>
    public long? ClientLimit => Sum(
        server => server is { Eligibility: Eligibility.Eligible or Eligibility.Suspect or Eligibility.Full }
            or { Eligibility: Eligibility.NoPort, Report.Hosted: true },
        (server, settings) => server.Capacity(settings));

    public void Publish(ManagerState state) => Volatile.Write(ref _state, state);

    public void Count(IAllocationAnswer answer)
    {
        switch (answer)
        {
            case AllocationGranted:
                _granted++;
                break;
            case NotAuthority:
                _withoutAuthority++;
                break;
            case AllocationRefused { Code: FailureCode.NoCapacity }:
                _withoutCapacity++;
                break;
            default:
                _invalid++;
                break;
        }
    }

    public int ServersIn(ServerState state) => Volatile.Read(ref _state) is { } newest
        ? Enum.GetValues<Eligibility>().Where(standing => standing.ToState() == state).Sum(newest.Registry.CountOf)
        : 0;

    private long? Sum(Func<ServerEntry, bool> counts, Func<ServerEntry, ManagerSettings, long> of) => Volatile.Read(ref _state) is { } state
        ? state.Registry.Servers.Where(counts).Sum(server => of(server, state.Settings))
        : null;
}
