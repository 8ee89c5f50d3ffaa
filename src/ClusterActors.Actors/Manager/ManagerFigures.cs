using Akka.Actor;
using ClusterActors.Protocol.Messages;
using static ClusterActors.Actors.Manager.ManagerQueries;

namespace ClusterActors.Actors.Manager;

/// <summary>What a manager has counted, and the newest it knows of its servers. Written by the manager alone, read on any thread.</summary>
internal sealed class ManagerFigures : IExtension
{
    private sealed class Id : ExtensionIdProvider<ManagerFigures>
    {
        public override ManagerFigures CreateExtension(ExtendedActorSystem system) => new();
    }

    private ManagerState? _state;
    private long _granted;
    private long _withoutCapacity;
    private long _wrong;
    private long _withoutAuthority;

    /// <summary>The figures of the node in an actor system.</summary>
    public static ManagerFigures Of(ActorSystem system) => new Id().Apply(system);

    /// <summary>Whether the node manages.</summary>
    public bool IsThere => Volatile.Read(ref _state) is not null;

    /// <summary>Requests for a worker that got one.</summary>
    public long Granted => Volatile.Read(ref _granted);

    /// <summary>Requests for which no worker had room.</summary>
    public long WithoutCapacity => Volatile.Read(ref _withoutCapacity);

    /// <summary>Requests that could not be understood.</summary>
    public long Wrong => Volatile.Read(ref _wrong);

    /// <summary>Requests that came while another server held management authority, or none.</summary>
    public long WithoutAuthority => Volatile.Read(ref _withoutAuthority);

    /// <summary>Leases that nobody claimed in time; null at a node that does not manage.</summary>
    public long? UnclaimedLeases => Volatile.Read(ref _state)?.Claims.UnclaimedCount;

    /// <summary>Clients of all servers whose reports come, or came a moment ago; null at a node that does not manage.</summary>
    public long? ClientCount => Sum(server => server.Standing < Standing.Unreachable, (server, _) => Math.Max(0, server.Report.ClientCount));

    /// <summary>Clients that the workers take together which are up; null at a node that does not manage.</summary>
    public long? ClientLimit => Sum(
        server => server.Standing is Standing.Eligible or Standing.Doubtful or Standing.Full, (server, settings) => server.Capacity(settings));

    /// <summary>Makes a state the newest.</summary>
    public void Publish(ManagerState state) => Volatile.Write(ref _state, state);

    /// <summary>Counts the answer to a request for a worker.</summary>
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
                _wrong++;
                break;
        }
    }

    /// <summary>How many servers are in a state.</summary>
    public int ServersIn(ServerState state) => Volatile.Read(ref _state) is { } newest
        ? Enum.GetValues<Standing>().Where(standing => standing.ToState() == state).Sum(newest.Registry.CountOf)
        : 0;

    private long? Sum(Func<ServerEntry, bool> counts, Func<ServerEntry, ManagerSettings, long> of) => Volatile.Read(ref _state) is { } state
        ? state.Registry.Servers.Where(counts).Sum(server => of(server, state.Settings))
        : null;
}
