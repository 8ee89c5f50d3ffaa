using Akka.TestKit;
using ClusterActors.ActorTestKit;
using ClusterActors.Worker.Exchange;

namespace ClusterActors.Worker.Tests.Exchange;

public class LinkTicksSpecs() : ActorKit("""akka.scheduler.implementation = "Akka.TestKit.TestScheduler, Akka.TestKit" """)
{
    [Theory]
    [InlineData(false, 40, 40)]
    [InlineData(true, 10, 11)]
    public void An_idle_actor_gets_one_tick_a_second_and_a_busy_one_four(bool isIdle, int least, int most)
    {
        var scheduler = new SteppedScheduler(Sys);
        var ticks = new LinkTicks(scheduler, TestActor, "tick") { IsIdle = isIdle };

        for (var step = 0; step < 40; step++)
            scheduler.Step();
        ticks.Stop();

        TestActor.Tell("end", TestActor);
        Assert.InRange(ReceiveWhile<string>(message => message == "tick", Eventually.Limit).Count, least, most);
    }

    /// <summary>The monotonic clock of Akka's test scheduler is the real one.</summary>
    private sealed class SteppedScheduler(Akka.Actor.ActorSystem system) : TestScheduler(system.Settings.Config, system.Log), Akka.Actor.ITimeProvider
    {
        public new TimeSpan MonotonicClock { get; private set; }

        public void Step()
        {
            MonotonicClock += WorkerLinks.TickInterval;
            Advance(WorkerLinks.TickInterval);
        }
    }
}
