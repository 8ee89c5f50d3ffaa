using ClusterActors.Rooms;

namespace ClusterActors.Benchmarks.Failover;

/// <summary>Counts a visit and returns where the room runs. The call saves, so it also needs the partition of the room's record.</summary>
internal sealed record Visit : IRoomCall<RoomHome>;

/// <summary>Identifies the object of a room.</summary>
/// <param name="Process">The id of its process.</param>
/// <param name="Activation">Changes when the room is loaded again.</param>
internal sealed record RoomHome(int Process, Guid Activation);

internal sealed record ProbeState(long Visits);

/// <summary>A room that counts its visits.</summary>
[Room(Type)]
internal sealed class ProbeRoom : Room<ProbeState>
{
    private const string Type = "probe";

    private readonly RoomHome _home = new(Environment.ProcessId, Guid.NewGuid());

    /// <summary>Returns the key of a room's record in the embedded store.</summary>
    public static string RecordKeyOf(string id) => $"$rooms/state/{Type}/{id}";

    public ValueTask<RoomHome> HandleAsync(Visit call, CancellationToken cancel)
    {
        Save(new ProbeState(State.Visits + 1));
        return new(_home);
    }

    protected override ProbeState Initial() => new(0);
}
