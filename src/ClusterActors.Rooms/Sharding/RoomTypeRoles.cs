using Akka.Cluster;

namespace ClusterActors.Rooms.Sharding;

/// <summary>The Akka.Cluster roles with which a worker names its room types.</summary>
internal static class RoomTypeRoles
{
    private const string Prefix = "fleet:room-type:";

    public static string Of(string type) => Prefix + type;

    /// <summary>Whether a worker is known not to have a type.</summary>
    public static bool Lacks(Member worker, string type) =>
        !worker.HasRole(Of(type)) && worker.Roles.Any(role => role.StartsWith(Prefix, StringComparison.Ordinal));

    /// <summary>Returns the workers that have a type and are up, or soon will be. They are ordered by address.</summary>
    public static List<Member> WorkersWith(string type, ClusterEvent.CurrentClusterState cluster)
    {
        var role = Of(type);
        return [.. cluster.Members.Where(member => member.Status is MemberStatus.Joining or MemberStatus.WeaklyUp or MemberStatus.Up && member.HasRole(role))];
    }
}
