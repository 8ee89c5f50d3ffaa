using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Membership;

/// <summary>
/// The default dispatcher of a membership system without users' actors. It uses the thread pool, except for the ticks and heartbeats of
/// Akka.Cluster and of the shard coordinator. Those actors ignore <c>use-dispatcher</c>, so it passes them to the <see cref="SleepingDispatcher"/>.
/// </summary>
internal sealed class ClusterDispatcher : MessageDispatcher
{
    /// <summary>Named as the <c>type</c> of the default dispatcher.</summary>
    internal sealed class Factory : MessageDispatcherConfigurator
    {
        private readonly ClusterDispatcher _shared;

        public Factory(Config config, IDispatcherPrerequisites prerequisites)
            : base(config, prerequisites) => _shared = new ClusterDispatcher(this);

        public override MessageDispatcher Dispatcher() => _shared;
    }

    private readonly SleepingDispatcher _sleeping;

    private ClusterDispatcher(MessageDispatcherConfigurator configurator)
        : base(configurator)
    {
        _sleeping = new SleepingDispatcher(configurator);
        Id = _sleeping.Id;
        Throughput = _sleeping.Throughput;
    }

    public override void Dispatch(ActorCell cell, Envelope envelope)
    {
        if (InlineTurn.IsOpen && cell.Props.Type.Namespace is "Akka.Cluster" or "Akka.Cluster.SBR" or "Akka.Cluster.Sharding")
            _sleeping.Dispatch(cell, envelope);
        else
            base.Dispatch(cell, envelope);
    }

    protected override void ExecuteTask(IRunnable run) => ThreadPool.UnsafeQueueUserWorkItem(run, preferLocal: true);

    // The dispatcher has no thread of its own.
    protected override void Shutdown()
    {
    }
}
