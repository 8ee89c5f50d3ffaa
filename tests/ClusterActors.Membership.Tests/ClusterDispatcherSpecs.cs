using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Membership.Tests;

public sealed class ClusterDispatcherSpecs : IAsyncLifetime
{
    /// <summary>Akka.Cluster calls its failure detector from the actor that looks for unreachable members.</summary>
    public sealed class RecordingDetector(Config config, EventStream events) : DeadlineFailureDetector(config, events)
    {
        public static ConcurrentDictionary<string, bool> Threads { get; } = new();

        public override bool IsAvailable
        {
            get
            {
                Threads[Thread.CurrentThread.Name ?? ""] = true;
                return base.IsAvailable;
            }
        }
    }

    private sealed class PoolChecker(TaskCompletionSource<bool> isOnPool) : UntypedActor
    {
        protected override void OnReceive(object message) => isOnPool.SetResult(Thread.CurrentThread.IsThreadPoolThread);
    }

    private readonly ActorSystem[] _systems = [Create("a"), Create("b")];

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_systems.Select(system => system.Terminate()));

    [Fact]
    public async Task The_cluster_checks_its_members_on_the_thread_of_the_timers_and_other_actors_stay_on_the_pool()
    {
        foreach (var system in _systems)
            Akka.Cluster.Cluster.Get(system).Join(Akka.Cluster.Cluster.Get(_systems[0]).SelfAddress);
        var isOnPool = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        var other = _systems[0].ActorOf(Props.Create(() => new PoolChecker(isOnPool)));

        await Eventually.HoldsAsync(() => RecordingDetector.Threads.ContainsKey("timers"), "a check runs on the thread of the timers");
        _systems[0].Scheduler.ScheduleTellOnce(TimeSpan.FromMilliseconds(1), other, "tick", ActorRefs.NoSender);

        Assert.True(await isOnPool.Task.WaitAsync(Eventually.Limit));
    }

    private static ActorSystem Create(string node) => ActorSystem.Create(
        "fleet",
        ConfigurationFactory.ParseString($$"""
            akka.scheduler.tick-duration = 10ms
            akka.coordinated-shutdown.run-by-actor-system-terminate = off
            akka.cluster {
              unreachable-nodes-reaper-interval = 50ms
              failure-detector { implementation-class = "{{typeof(RecordingDetector).AssemblyQualifiedName}}", heartbeat-interval = 50ms }
            }
            """)
            .WithFallback(AkkaClusterConfig.WithoutUsersCode())
            .WithFallback(MemberConfig.Of(Loading.Sets($"node={node}", "akkaPort=0")))
            .WithFallback(SleepingDispatcher.Settings(lease: TimeSpan.FromHours(1)))
            .WithFallback(NodeAkka.Defaults));
}
