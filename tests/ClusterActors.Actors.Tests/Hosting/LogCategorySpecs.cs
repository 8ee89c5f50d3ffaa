using System.Reflection;
using Akka.Actor;
using ClusterActors.Core.Logs;

namespace ClusterActors.Actors.Tests.Hosting;

public class LogCategorySpecs
{
    private static readonly string[] Duties = ["Core", "Gateway", "Manager", "Worker", "Replication", "Backup", "FleetStore", "Membership", "Rooms"];

    private static readonly string[] Categories =
    [
        .. Duties.SelectMany(duty => Assembly.Load($"ClusterActors.{duty}").GetTypes())
            .Where(type => !type.IsAbstract && type.IsAssignableTo(typeof(ActorBase)))
            .Select(type => LogCategories.Of(type) ?? type.FullName!),
    ];

    [Fact]
    public void Every_actor_of_a_duty_logs_below_the_documented_prefix() =>
        Assert.All(Categories, category => Assert.StartsWith("ClusterActors.Actors.", category, StringComparison.Ordinal));

    [Theory]
    [InlineData("Backup.BackupActor")]
    [InlineData("Backup.Custody.DepartureActor")]
    [InlineData("Backup.FailoverActor")]
    [InlineData("Backup.Planner.PlannerActor")]
    [InlineData("Backup.PrimaryActor")]
    [InlineData("Backup.ReplicaActor")]
    [InlineData("Gateway.Clients.ClientActor")]
    [InlineData("Gateway.Links.ManagerDialActor")]
    [InlineData("Groups.GroupsActor")]
    [InlineData("Leadership.LeadershipActor")]
    [InlineData("Manager.ManagerActor")]
    [InlineData("Rooms.RoomActor")]
    [InlineData("Worker.WorkerActor")]
    public void An_actor_keeps_the_category_of_version_0_8(string category) => Assert.Contains($"ClusterActors.Actors.{category}", Categories);
}
