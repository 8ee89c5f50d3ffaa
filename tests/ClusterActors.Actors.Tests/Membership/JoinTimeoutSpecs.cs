using Akka.Actor;
using Akka.Configuration;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.ActorTestKit;
using ClusterActors.Membership;
using ClusterActors.Membership.Leases;

namespace ClusterActors.Actors.Tests.Membership;

/// <summary>Akka.NET ends some of its waits with a canceled task, whose message does not mention a timeout.</summary>
public sealed class JoinTimeoutSpecs
{
    private static readonly MemberWorkload Idle = new([], Config.Empty, _ => Task.CompletedTask);

    [Fact]
    public async Task A_start_of_Akka_that_times_out_says_so() => Assert.Equal(
        "the start of Akka.NET has timed out",
        await FailToJoinAsync(Idle with { CreateSystem = _ => throw new AggregateException(new TaskCanceledException()) }));

    [Fact]
    public async Task A_start_of_rooms_that_times_out_says_so() => Assert.Equal(
        "the start of its rooms or actors has timed out, or was canceled",
        await FailToJoinAsync(Idle with { Start = _ => Task.FromCanceled(new CancellationToken(canceled: true)) }));

    private static async Task<string> FailToJoinAsync(MemberWorkload workload)
    {
        await using var node = await TestNode.StartAsync("clustersSwitch = 0");
        using var member = new MembershipSystem(node.System, Loading.Sets("akkaPort=0"), Config.Empty);
        var failure = await Assert.ThrowsAsync<StartupException>(
            () => member.CreateAsync(_ => Props.Empty, () => new LeaderView(null, TimeSpan.FromSeconds(5)), workload));
        return failure.Message;
    }
}
