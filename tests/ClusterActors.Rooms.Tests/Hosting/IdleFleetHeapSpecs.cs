using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;
using Akka.Hosting;
using ClusterActors.Actors;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Worker;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>Runs the timers of two whole nodes, with both stores and groups, on a fake clock. Leases keep to real time.</summary>
[Trait("Category", "Slow")]
public sealed class IdleFleetHeapSpecs : IAsyncLifetime, IDisposable
{
    private const int Seconds = 2000;

    // Akka creates the scheduler from the name of its type, so the clock cannot be an argument.
    private static readonly FakeTimeProvider Clock = new();

    private readonly TemporaryFiles _files = new();
    private readonly List<IHost> _hosts = [];

    [Fact]
    public async Task The_timers_of_a_fleet_leave_no_objects_behind()
    {
        await WhileTimePassesAsync(StartFleetAsync());

        var before = await RunAsync(Seconds / 4);
        var after = await RunAsync(Seconds);

        string[] actors = ["MetricsReporterActor", "ManagerActor", "LeadershipActor", "BackupActor", "PlannerActor", "ReplicaActor", "GroupsActor"];
        Assert.Empty(actors.Except(after.Keys.Select(type => type.Name)));

        // This is less than one object in ten seconds on one node.
        Assert.DoesNotContain(after, type => type.Value - before.GetValueOrDefault(type.Key) > Seconds / 12);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => WhileTimePassesAsync(Task.WhenAll(_hosts.Select(host => host.StopAsync())));

    public void Dispose()
    {
        _hosts.ForEach(host => host.Dispose());
        _files.Dispose();
    }

    private static async Task WhileTimePassesAsync(Task work)
    {
        var limited = work.WaitAsync(Eventually.Limit);
        while (await Task.WhenAny(limited, Task.Delay(20)) != limited)
            Clock.Advance(TimeSpan.FromMilliseconds(50));
        await limited;
    }

    private async Task StartFleetAsync()
    {
        var manager = await StartAsync("one", "clustersRole=3", "clustersServer=[]");
        await StartAsync("two", "clustersRole=1", $"clustersServer=[\"127.0.0.1:{manager}\"]");
        await _hosts[1].Services.GetRequiredService<IFleetStore>().PutAsync("key", "value"u8.ToArray());
    }

    private async Task<int?> StartAsync(string node, params string[] role)
    {
        var settings = ConfigurationLoader.Load(null,
        [
            $"node={node}", "host=127.0.0.1", "port=[0]", "clustersSwitch=1", "clustersPort=0", "akkaMember=off", "worker.handler=data",
            $"dataDirectory=\"{_files.Root.Replace('\\', '/')}/{node}\"", "store.reserve=0", "store.segmentSize=1MiB", "fleetStore.partitions=2",
            "fleetStore.timeout=60s", .. role,
        ]).Settings;
        var startup = new Startup(settings.ClustersSwitch, settings.Ports.Count);
        var hocon = $"akka {{ stdout-loglevel = OFF, loggers = [], scheduler.implementation = \"{typeof(ClockScheduler).AssemblyQualifiedName}\" }}";
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddClusterActorsServices()
            .AddAkka(node, akka => akka.AddClusterActors(settings, startup, time: Clock).AddHocon(hocon, HoconAddMode.Prepend));
        _hosts.Add(builder.Build());

        // A node holds partitions only if its application uses the fleet store.
        await _hosts[^1].StartAsync();
        _hosts[^1].Services.GetRequiredService<IFleetStore>();
        return (await startup.Ready).ClusterPort;
    }

    private async Task<Dictionary<Type, int>> RunAsync(int seconds)
    {
        var workers = _hosts.ConvertAll(host => host.Services.GetRequiredService<IBusinessHost>());
        foreach (var worker in workers)
            worker.SendToGroup("tea", "The history keeps this group wanted.", keepAs: worker.Node);
        for (var second = 0; second < seconds; second++)
        {
            Clock.Advance(TimeSpan.FromSeconds(1));

            // The round trips keep the clock from running ahead of the links and the stores.
            await WhileTimePassesAsync(Task.WhenAll(workers.Select(worker => worker.Groups.WhoIsInAsync("tea"))));
            await WhileTimePassesAsync(Task.WhenAll(_hosts.Select(async host => await host.Services.GetRequiredService<IFleetStore>().GetAsync("key"))));
        }

        return LiveObjects.ByType(_hosts, Clock);
    }

    private sealed class ClockScheduler(Config config, ILoggingAdapter log) : SchedulerBase(config, log)
    {
        public override TimeSpan MonotonicClock => Clock.GetUtcNow() - Clock.Start;

        public override TimeSpan HighResMonotonicClock => MonotonicClock;

        protected override DateTimeOffset TimeNow => Clock.GetUtcNow();

        protected override void InternalScheduleTellOnce(TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
            InternalScheduleTellRepeatedly(delay, Timeout.InfiniteTimeSpan, receiver, message, sender, cancelable);

        protected override void InternalScheduleTellRepeatedly(
            TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
            InternalScheduleRepeatedly(initialDelay, interval, () => receiver.Tell(message, sender), cancelable);

        protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
            InternalScheduleRepeatedly(delay, Timeout.InfiniteTimeSpan, action, cancelable);

        protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
            InternalScheduleOnce(delay, action.Run, cancelable);

        protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
            InternalScheduleRepeatedly(initialDelay, interval, action.Run, cancelable);

        protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable)
        {
            // Without any delay, the fake clock would run the action during this call.
            var timer = Clock.CreateTimer(_ => action(), null, initialDelay + TimeSpan.FromMilliseconds(1), interval);
            cancelable?.Token.Register(timer.Dispose);
        }
    }
}
