using Akka.Actor;
using ClusterActors.Actors;

namespace ClusterActors.Gateway.Tests;

public sealed class DutySupervisionSpecs
{
    private sealed class Counter : UntypedActor
    {
        private int _count;

        protected override void OnReceive(object message)
        {
            if (message is string)
                throw new InvalidOperationException("one bad message");
            Sender.Tell(++_count);
        }
    }

    private sealed class Unstartable : UntypedActor
    {
        protected override void PreStart() => throw new InvalidOperationException("it cannot start");

        protected override void OnReceive(object message) => Unhandled(message);
    }

    private static ActorSystem Create() => ActorSystem.Create(
        "duties", $"akka {{ loglevel = OFF, actor.guardian-supervisor-strategy = \"{typeof(DutySupervision).AssemblyQualifiedName}\" }}");

    [Fact]
    public async Task A_duty_that_throws_on_a_message_resumes_with_its_state()
    {
        using var system = Create();
        var duty = system.ActorOf(Props.Create<Counter>());
        Assert.Equal(1, await duty.Ask<int>(0, Eventually.Limit));

        duty.Tell("bad");

        Assert.Equal(2, await duty.Ask<int>(0, Eventually.Limit));
    }

    [Fact]
    public async Task A_duty_that_cannot_start_is_stopped()
    {
        using var system = Create();
        var duty = system.ActorOf(Props.Create<Unstartable>());

        Assert.True(await duty.WatchAsync().WaitAsync(Eventually.Limit));
    }
}
