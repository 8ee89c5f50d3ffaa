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

    [Fact]
    public void The_manager_logs_below_the_category_that_the_manual_shows() =>
        Assert.Contains("ClusterActors.Actors.Manager.Registry.ManagerActor", Categories);
}
