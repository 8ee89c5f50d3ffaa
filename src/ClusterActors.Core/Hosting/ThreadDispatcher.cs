using Akka.Configuration;
using Akka.Dispatch;

namespace ClusterActors.Core.Hosting;

/// <summary>
/// Runs an actor that blocks on disk I/O on a dedicated thread. Unlike Akka's PinnedDispatcher, the thread sleeps without
/// spinning (<see cref="WakeUpEvent"/>).
/// </summary>
internal sealed class ThreadDispatcher(MessageDispatcherConfigurator configurator) : MessageDispatcher(configurator)
{
    private readonly WorkThread _thread = new("disk");

    /// <inheritdoc/>
    protected override void ExecuteTask(IRunnable run) => _thread.Run(run.Run);

    /// <inheritdoc/>
    protected override void Shutdown() => _thread.End();
}

/// <summary>Gives each actor a <see cref="ThreadDispatcher"/> of its own; named in <c>reference-akka.hocon</c>.</summary>
internal sealed class ThreadDispatcherConfigurator(Config config, IDispatcherPrerequisites prerequisites)
    : MessageDispatcherConfigurator(config, prerequisites)
{
    /// <inheritdoc/>
    public override MessageDispatcher Dispatcher() => new ThreadDispatcher(this);
}
