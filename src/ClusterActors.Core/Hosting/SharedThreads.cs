using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;

namespace ClusterActors.Actors.Hosting;

/// <summary>
/// A fixed number of threads for many actors that block on the disk. An actor always runs on the same thread, and a thread
/// starts when it is first needed. Not thread-safe.
/// </summary>
/// <param name="system">The actor system. The threads end with it.</param>
/// <param name="name">The prefix of the dispatcher ids.</param>
/// <param name="count">The number of threads.</param>
internal sealed class SharedThreads(ActorSystem system, string name, int count)
{
    private sealed class Configurator : MessageDispatcherConfigurator
    {
        public Configurator(Config config, IDispatcherPrerequisites prerequisites)
            : base(config, prerequisites) => Shared = new ThreadDispatcher(this) { IsShared = true };

        public ThreadDispatcher Shared { get; }

        public override MessageDispatcher Dispatcher() => Shared;
    }

    private readonly HashSet<string> _started = [];

    /// <summary>Returns the id of the dispatcher for the actor with this number.</summary>
    public string DispatcherOf(int number)
    {
        var id = FormattableString.Invariant($"{name}-{number % count}");
        if (!_started.Add(id))
            return id;
        var config = ConfigurationFactory.ParseString($"id = {id}").WithFallback(system.Settings.Config.GetConfig(Dispatchers.DefaultDispatcherId));
        var configurator = new Configurator(config, system.Dispatchers.Prerequisites);
        system.Dispatchers.RegisterConfigurator(id, configurator);
        system.RegisterOnTermination(configurator.Shared.End);
        return id;
    }
}
