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
        projections.Count == 0 ? [] : [ProjectionsSurvey.Role, .. projections.Select(projection => RoleOf(projection.Class))];

    /// <summary>Returns the Akka.Cluster role of the workers that have a projection.</summary>
    public static string RoleOf(ProjectionClass projection) => string.Create(CultureInfo.InvariantCulture, $"fleet:projection-{projection.Hash:x}");

    public static ProjectionPeers PeersOf(IReadOnlyList<Member> workers, UniqueAddress self, ProjectionClass projection)
    {
        var role = RoleOf(projection);
        var oldest = workers.Where(worker => worker.Status == MemberStatus.Up && worker.HasRole(role)).Min(Member.AgeOrdering);
        var hasOutsiders = workers.Any(worker => !worker.HasRole(role) && !RoomTypeRoles.Lacks(worker, projection.RoomType));
        return new(self.Equals(oldest?.UniqueAddress), hasOutsiders, [.. workers.Select(worker => worker.UniqueAddress)]);
    }
}
