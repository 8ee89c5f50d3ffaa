using Akka.Actor;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>A probe for the home of a shard as the first request of a room's actor.</summary>
public class ProbeSpecs
{
    /// <remarks>The request for which a room loads decides whether the load may use the reserve of a full disk.</remarks>
    [Fact]
    public async Task A_probe_leaves_the_load_to_the_next_request()
    {
        await using var host = new RoomHarness();

        Assert.Equal(RoomStatus.Unknown, (await ProbeAsync(host)).Status);

        Assert.False(host.Runtime.Types.IsLive(RoomHarness.Key));
        Assert.Equal(1, await host.Room.CallAsync(new Increment()));
    }

    [Fact]
    public async Task An_actor_that_gets_only_a_probe_stops()
    {
        var time = new FakeTimeProvider(TimeProvider.System.GetUtcNow());
        await using var host = new RoomHarness(services: services => new Script().AddTo(services.AddSingleton(new RoomClock(time))));
        await ProbeAsync(host);
        var actor = await host.System.ActorSelection("/user/*/*").ResolveOne(Eventually.Limit);

        time.Advance(TimeSpan.FromMinutes(1));

        await actor.WatchAsync().WaitAsync(Eventually.Limit);
        Assert.Equal(0, host.Store.Writes);
    }

    private static Task<RoomReply> ProbeAsync(RoomHarness host)
    {
        var replied = new TaskCompletionSource<RoomReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        var (probe, now) = (new CallRequest(new SerializedCall("", [])), host.Runtime.Clock.Now);
        host.Router.Send(new RoomRequest(RoomHarness.Key, probe, new RoomCallId(1, 0, 1), now, now + 30_000) { ReplyTo = new Relay(reply: replied.SetResult) });
        return replied.Task.WaitAsync(Eventually.Limit);
    }
}
