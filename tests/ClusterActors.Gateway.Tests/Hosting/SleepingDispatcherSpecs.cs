using System.Threading.Channels;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Hosting;
using ClusterActors.Transport.Loops;
using ClusterActors.Transport.Polling;

namespace ClusterActors.Gateway.Tests.Hosting;

public sealed class SleepingDispatcherSpecs : IAsyncLifetime
{
    private sealed class ThreadReporter(ChannelWriter<string> threads) : UntypedActor
    {
        protected override void OnReceive(object message) => threads.TryWrite(Thread.CurrentThread.IsThreadPoolThread ? Pool : Thread.CurrentThread.Name!);
    }

    private sealed class WithProbe(ActorSystem system, PoolProbe probe)
        : MessageDispatcherConfigurator(system.Dispatchers.DefaultDispatcherConfig, system.Dispatchers.Prerequisites)
    {
        public override MessageDispatcher Dispatcher() => new SleepingDispatcher(this, probe);
    }

    private const string Pool = "pool";
    private const string Timers = "timers";

    private readonly Channel<string> _threads = Channel.CreateUnbounded<string>();
    private readonly ActorSystem _system = ActorSystem.Create(
        "sleeping",
        ConfigurationFactory.ParseString($$"""chosen { type = "{{SleepingDispatcher.Type}}", executor = thread-pool-executor }""")
            .WithFallback(SleepingDispatcher.Settings(lease: TimeSpan.FromHours(1)))
            .WithFallback(NodeAkka.Defaults));

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _system.Terminate();

    [Fact]
    public async Task An_actor_that_a_timer_wakes_runs_on_the_thread_of_the_timers() => await TicksUntilOn(Timers, Start(SleepingDispatcher.Name));

    [Theory]
    [InlineData(Dispatchers.DefaultDispatcherId)]
    [InlineData("chosen")]
    public async Task An_actor_of_another_dispatcher_or_executor_stays_on_the_pool(string dispatcher)
    {
        var actor = Start(dispatcher);

        for (var tick = 0; tick < 20; tick++)
            Assert.Equal(Pool, await Tick(actor));
    }

    [Fact]
    public async Task An_actor_that_the_pool_wakes_stays_on_the_pool()
    {
        var actor = Start(SleepingDispatcher.Name);

        await Task.Run(() => actor.Tell("hello"));

        Assert.Equal(Pool, await Next());
    }

    [Fact]
    public async Task An_event_loop_hands_a_few_actors_to_the_timers_and_the_rest_to_the_pool()
    {
        var actors = Enumerable.Range(0, 500).Select(_ => Start(SleepingDispatcher.Name)).ToList();
        await Task.WhenAll(actors.Select(actor => actor.Ask<ActorIdentity>(new Identify(null), Eventually.Limit)));
        var loop = new IoLoop(0, PollEngine.Auto.Create(), TimeProvider.System, _ => { });
        loop.Start();

        loop.Post(new ActionRunnable(() => actors.ForEach(actor => actor.Tell("hello"))));
        var threads = await Task.WhenAll(actors.Select(_ => Next()));
        loop.Stop();

        Assert.Equal([Pool, Timers], threads.Distinct().Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task While_the_pool_is_starved_the_actors_wait_for_it()
    {
        var backlog = new TaskCompletionSource<IThreadPoolWorkItem>();
        var probe = new PoolProbe(TimeSpan.FromMilliseconds(1), TimeProvider.System, backlog.TrySetResult);
        await Eventually.HoldsAsync(probe.IsStarved, "the pool is starved");
        _system.Dispatchers.RegisterConfigurator("probed", new WithProbe(_system, probe));
        var actor = Start("probed");

        for (var tick = 0; tick < 20; tick++)
            Assert.Equal(Pool, await Tick(actor));

        (await backlog.Task).Execute();
        await TicksUntilOn(Timers, actor);
    }

    private IActorRef Start(string dispatcher)
    {
        var threads = _threads.Writer;
        return _system.ActorOf(Props.Create(() => new ThreadReporter(threads)).WithDispatcher(dispatcher));
    }

    private Task<string> Next() => _threads.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Limit);

    private Task<string> Tick(IActorRef actor)
    {
        _system.Scheduler.ScheduleTellOnce(TimeSpan.FromMilliseconds(1), actor, "tick", ActorRefs.NoSender);
        return Next();
    }

    // An actor that is still running on the pool takes the next tick there.
    private async Task TicksUntilOn(string thread, IActorRef actor)
    {
        for (var tick = 0; await Tick(actor) != thread; tick++)
            Assert.True(tick < 1000, $"The actor never ran on the thread {thread}.");
    }
}
