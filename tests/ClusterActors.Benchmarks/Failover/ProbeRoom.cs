using ClusterActors.Rooms;

namespace ClusterActors.Benchmarks.Failover;

/// <summary>Asks a room where it runs. The call saves nothing, so it does not wait for a partition of another instance.</summary>
internal sealed record Locate : IRoomCall<RoomHome>;

/// <summary>Identifies the object of a room.</summary>
/// <param name="Process">The id of its process.</param>
/// <param name="Activation">Changes when the room is loaded again.</param>
internal sealed record RoomHome(int Process, Guid Activation);

internal sealed record ProbeState;

/// <summary>A room that only tells where it runs.</summary>
[Room("probe")]
internal sealed class ProbeRoom : Room<ProbeState>, IHandle<Locate, RoomHome>
{
    private readonly RoomHome _home = new(Environment.ProcessId, Guid.NewGuid());

    public ValueTask<RoomHome> HandleAsync(Locate call, CancellationToken cancel) => new(_home);

    protected override ProbeState Initial() => new();
}
