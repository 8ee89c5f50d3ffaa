using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Core.Hosting;

/// <summary>
/// Runs ticks and heartbeats on threads that sleep without spinning. The thread pool spins after each piece of work, which costs an
/// idle node more than the work. Use it only for actors that never block and never run a user's code.
/// </summary>
/// <remarks>
/// Where an actor runs depends on what has woken it:
/// <list type="number">
/// <item>A timer, or input from Akka.Remote: on that thread, in its <see cref="InlineTurn"/>.</item>
/// <item>An event loop, as long as that is rare: on the thread of the timers.</item>
/// <item>Anything else: on the thread pool. Work under load therefore still uses all processors.</item>
/// </list>
/// Once the pool is starved, all actors wait for it. The node can serve nothing then, and its heartbeats would keep the others from taking over.
/// </remarks>
internal sealed class SleepingDispatcher : MessageDispatcher
{
    /// <summary>The name for <see cref="Props.WithDispatcher"/>, in a system that has the <see cref="Settings"/>.</summary>
    public const string Name = "cluster-actors.sleeping-dispatcher";

    /// <summary>The value for the <c>type</c> of a dispatcher that is to work like this one.</summary>
    public static readonly string Type = $"{typeof(SleepingDispatcherConfigurator).FullName}, ClusterActors.Core";

    private const string StarvedAfter = $"{Name}.starved-after";
    private const int MaxHandOversPerWindow = 32;
    private const int WindowMilliseconds = 100;

    private readonly PoolProbe _pool;
    private readonly SleepingScheduler? _timers;

    // Event loops change these without a lock. A lost update only lets one more actor leave the pool.
    private long _window;
    private int _handOvers;

    public SleepingDispatcher(MessageDispatcherConfigurator configurator, PoolProbe? pool = null)
        : base(configurator)
    {
        Id = configurator.Config.GetString("id");
        Throughput = configurator.Config.GetInt("throughput");
        _pool = pool ?? PoolProbe.OfThreadPool(configurator.Prerequisites.Settings.Config.GetTimeSpan(StarvedAfter));
        _timers = configurator.Prerequisites.Scheduler as SleepingScheduler;
    }

    /// <summary>Defines the dispatcher. Heartbeats go on until the pool has had no free thread for half of a lease.</summary>
    public static Config Settings(TimeSpan lease) => ConfigurationFactory.ParseString(FormattableString.Invariant($"""
        {Name}.type = "{Type}"
        {StarvedAfter} = {(long)lease.TotalMilliseconds / 2}ms
        """));

    protected override void ExecuteTask(IRunnable run)
    {
        if (InlineTurn.IsOpen && !_pool.IsStarved())
            InlineTurn.Add(run);
        else if (!IoLoop.IsOnAnyLoop || !TryHandOver(run))
            ThreadPool.UnsafeQueueUserWorkItem(run, preferLocal: true);
    }

    // The dispatcher has no thread of its own.
    protected override void Shutdown()
    {
    }

    private bool TryHandOver(IRunnable run)
    {
        var window = Environment.TickCount64 / WindowMilliseconds;
        if (window != _window)
        {
            _window = window;
            _handOvers = 0;
        }

        if (_handOvers >= MaxHandOversPerWindow || _pool.IsStarved())
            return false;
        _handOvers++;
        return _timers?.TryRunNow(run) == true;
    }
}

/// <summary>Creates a <see cref="SleepingDispatcher"/>, unless the user's settings have chosen an executor.</summary>
internal sealed class SleepingDispatcherConfigurator : MessageDispatcherConfigurator
{
    private readonly MessageDispatcher _shared;

    public SleepingDispatcherConfigurator(Config config, IDispatcherPrerequisites prerequisites)
        : base(config, prerequisites) =>
        _shared = config.GetString("executor") == "default-executor"
            ? new SleepingDispatcher(this)
            : new DispatcherConfigurator(config, prerequisites).Dispatcher();

    public override MessageDispatcher Dispatcher() => _shared;
}
