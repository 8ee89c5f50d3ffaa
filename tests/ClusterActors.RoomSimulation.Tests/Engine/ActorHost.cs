using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;
using ClusterActors.Core.Logs;

namespace ClusterActors.RoomSimulation.Tests.Engine;

/// <summary>An actor system in which each message is a step of one machine. It serves one instance after another, because its start is slow.</summary>
internal sealed class ActorHost
{
    private sealed class HostSetup(ActorHost host) : Setup
    {
        public ActorHost Host => host;
    }

    private sealed class StepConfigurator(Config config, IDispatcherPrerequisites prerequisites) : ExecutorServiceConfigurator(config, prerequisites)
    {
        public override ExecutorService Produce(string id) => new StepExecutor(id, Prerequisites.Settings.Setup.Get<HostSetup>().Value.Host);
    }

    private sealed class StepExecutor(string id, ActorHost host) : ExecutorService(id)
    {
        public override void Execute(IRunnable run) => host.Schedule(run);

        public override void Shutdown()
        {
        }
    }

    /// <summary>Rooms must take their timers from their own clock.</summary>
    private sealed class NoScheduler(Config config, ILoggingAdapter log) : SchedulerBase(config, log)
    {
        public override TimeSpan MonotonicClock => throw Unexpected();

        public override TimeSpan HighResMonotonicClock => throw Unexpected();

        protected override DateTimeOffset TimeNow => throw Unexpected();

        protected override void InternalScheduleTellOnce(TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
            throw Unexpected();

        protected override void InternalScheduleTellRepeatedly(
            TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) => throw Unexpected();

        protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) => throw Unexpected();

        protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) => throw Unexpected();

        protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
            throw Unexpected();

        protected override void InternalScheduleRepeatedly(TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
            throw Unexpected();

        private static NotSupportedException Unexpected() => new("An actor uses Akka's scheduler instead of its RoomClock.");
    }

    private sealed class FailureListener(ActorHost host) : MinimalActorRef
    {
        public override ActorPath Path { get; } = new RootActorPath(Address.AllSystems) / "failures";

        public override IActorRefProvider Provider => throw new NotSupportedException();

        protected override void TellInternal(object message, IActorRef sender)
        {
            if (message is Error { Cause: { } cause })
                host._scheduler?.Fail($"An actor has thrown: {cause}");
        }
    }

    private static readonly Config Settings = ConfigurationFactory.ParseString($$"""
        akka {
          loggers = [], loglevel = ERROR, stdout-loglevel = OFF, log-dead-letters = off
          scheduler.implementation = "{{typeof(NoScheduler).AssemblyQualifiedName}}"
          coordinated-shutdown.run-by-clr-shutdown-hook = off
          actor.default-dispatcher { throughput = 1, executor = "{{typeof(StepConfigurator).AssemblyQualifiedName}}" }
          actor.internal-dispatcher = akka.actor.default-dispatcher
        }
        """);

    private static readonly Stack<ActorHost> Idle = [];

    private readonly List<IRunnable> _waiting = [];
    private Scheduler? _scheduler;
    private Machine? _machine;

    private ActorHost()
    {
        System = (ExtendedActorSystem)ActorSystem.Create("rooms", BootstrapSetup.Create().WithConfig(Settings).And(new HostSetup(this)));
        System.EventStream.Subscribe(new FailureListener(this), typeof(Error));

        // The log outlives every run, so its timer must be in none of them.
        LogThrottle.Install(System, new MachineClock(new Scheduler(new Dice(0)), machine: null));
    }

    public ExtendedActorSystem System { get; }

    /// <summary>Starts the actor systems. Their own messages then belong to no run.</summary>
    public static void Prepare(int count)
    {
        while (Idle.Count < count)
            Idle.Push(new ActorHost());
    }

    /// <summary>Takes a host that was released in an earlier step.</summary>
    public static ActorHost Take(Scheduler scheduler, Machine machine)
    {
        var host = Idle.Pop();
        (host._scheduler, host._machine) = (scheduler, machine);
        return host;
    }

    /// <summary>Stops all actors within the current step. Their machine must be dead, so that nothing that they do has an effect.</summary>
    public void Release()
    {
        (_scheduler, _machine) = (null, null);
        _waiting.ForEach(Schedule);
        _waiting.Clear();
        foreach (var actor in ((ActorRefWithCell)System.Guardian).Children)
            ((IInternalActorRef)actor).Stop();
        Idle.Push(this);
    }

    private void Schedule(IRunnable mailbox)
    {
        if (_scheduler is null)
        {
            ThreadPool.UnsafeQueueUserWorkItem(mailbox, preferLocal: false);
            return;
        }

        _waiting.Add(mailbox);
        _scheduler.After(0, _machine, () =>
        {
            _waiting.Remove(mailbox);
            mailbox.Run();
        });
    }
}
