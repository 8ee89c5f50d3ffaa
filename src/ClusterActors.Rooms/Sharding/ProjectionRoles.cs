using System.Globalization;
using Akka.Cluster;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Operations;
using ClusterActors.Rooms.Projections;

namespace ClusterActors.Rooms.Sharding;

/// <summary>The Akka.Cluster roles with which a worker names its projections.</summary>
internal static class ProjectionRoles
{
    /// <summary>Returns the roles of a worker.</summary>
    public static IEnumerable<string> Of(IReadOnlyList<Projection> projections) =>
        projections.Count == 0 ? [] : [ProjectionsSurvey.Role, .. projections.Select(projection => RoleOf(projection.Class.Hash))];

    /// <summary>Returns the Akka.Cluster role of the workers that have the projection with this <see cref="ProjectionClass.Hash"/>.</summary>
    public static string RoleOf(long hash) => string.Create(CultureInfo.InvariantCulture, $"fleet:projection-{hash:x}");

    /// <summary>Whether a worker lacks a projection, and may have its room type.</summary>
    public static bool HasOutsiders(IEnumerable<Member> workers, string roomType, long hash)
    {
        var role = RoleOf(hash);
        return workers.Any(worker => !worker.HasRole(role) && !RoomTypeRoles.Lacks(worker, roomType));
    }

    public static ProjectionPeers PeersOf(IReadOnlyList<Member> workers, UniqueAddress self, ProjectionClass projection)
    {
        var role = RoleOf(projection.Hash);
        var oldest = workers.Where(worker => worker.Status == MemberStatus.Up && worker.HasRole(role)).Min(Member.AgeOrdering);
        var hasOutsiders = HasOutsiders(workers, projection.RoomType, projection.Hash);
        return new(self.Equals(oldest?.UniqueAddress), hasOutsiders, [.. workers.Select(worker => worker.UniqueAddress)]);
    }
}
