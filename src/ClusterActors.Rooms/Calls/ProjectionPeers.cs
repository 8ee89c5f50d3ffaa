using Akka.Cluster;

namespace ClusterActors.Rooms.Calls;

/// <summary>The workers that have rooms, as they matter to one projection.</summary>
/// <param name="IsLeading">Whether this one is the oldest of those with the projection. It sweeps the markers and runs the passes.</param>
/// <param name="HasOutsiders">Whether one has the room type without the projection, as in a rollout. It saves rooms without a version or a marker.</param>
/// <param name="Workers">All of them.</param>
internal sealed record ProjectionPeers(bool IsLeading, bool HasOutsiders, IReadOnlyList<UniqueAddress> Workers)
{
    public static ProjectionPeers Alone { get; } = new(IsLeading: true, HasOutsiders: false, []);

    /// <summary>Stands for a worker that is not, or may no longer be, a member.</summary>
    public static ProjectionPeers Unknown { get; } = new(IsLeading: false, HasOutsiders: false, []);
}
