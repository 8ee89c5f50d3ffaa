using ClusterActors.Architecture.Tests.Rules;

namespace ClusterActors.Architecture.Tests;

public class DeadCodeSpecs
{
    private static readonly string[] Allowed =
    [
        // The runtime calls these by their names.
        "HotReload.UpdateApplication", "ScheduleRoom.Handle",

        // Tests check these counts and states, which have no other sign.
        "Connection.get_IsOutputLow", "MembershipLimit.get_InUse", "WatchTable.get_Count",

        // This reference only keeps an object from the garbage collector.
        "RoomLane.get_Room",
    ];

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public void The_product_calls_each_method_that_users_cannot_see()
    {
        var uncalled = DeadCodeRule.Uncalled(Assemblies.Product);

        Assert.True(uncalled.All(Allowed.Contains), $"Delete these members, or move them to their tests:\n{string.Join('\n', uncalled.Except(Allowed))}");
        Assert.Empty(Allowed.Except(uncalled));
    }
}
