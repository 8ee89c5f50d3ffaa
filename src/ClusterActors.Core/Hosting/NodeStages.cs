using System.Collections.Concurrent;
using Akka;
using Akka.Actor;
using ClusterActors.Actors;

namespace ClusterActors.Core.Hosting;

/// <summary>The stages in which a node starts, in their order. Within a stage, features run in the order in which they were added.</summary>
internal enum StartStage
{
    /// <summary>The actor system exists. Features add the parts that the services of a container may depend on.</summary>
    Create,

    /// <summary>The start begins. The handler is created after this stage, which can take long, so probes must answer from here on.</summary>
    Probes,

    /// <summary>Features check what they need. A <see cref="StartupException"/> ends the start with its message.</summary>
    Prepare,

    /// <summary>The node locks its folder and reads the files that change its settings. It can fail like <see cref="Prepare"/>.</summary>
    Files,

    /// <summary>The event loops start, and the gateway is created.</summary>
    Transport,

    /// <summary>The local stores and the partitions open.</summary>
    Stores,

    /// <summary>The handler starts, and the worker opens its client ports as soon as its store serves.</summary>
    Worker,

    /// <summary>The actors that execute a manager's commands start.</summary>
    Commands,

    /// <summary>Leader election and the manager start.</summary>
    Leadership,

    /// <summary>Features that build on the worker or the leader start, and add their routes.</summary>
    Services,

    /// <summary>The node joins the fleet's Akka.Cluster, and the worker begins to report.</summary>
    Join,

    /// <summary>The gateway opens its ports. Routes can no longer be added.</summary>
    Listen,
}

/// <summary>
/// The stages in which a node stops, in their order. The tasks of a stage run concurrently. Each stage is a phase of Akka's
/// coordinated shutdown, whose time limit is in <c>reference-akka.hocon</c>.
/// </summary>
internal enum StopStage
{
    /// <summary>Data, rooms and clients move to other workers. All links are still open, and clients are served.</summary>
    HandOver,

    /// <summary>The handler is notified. The node closes its clients, flushes what they wrote, gives up leadership, and leaves the fleet.</summary>
    Leave,

    /// <summary>The tasks of <see cref="Leave"/> that wait for other workers or for users' actors end. They have their own limit.</summary>
    FinishLeaving,

    /// <summary>What the handler's last calls may have used stops, such as the rooms of a standalone server.</summary>
    AfterClients,

    /// <summary>The hosted services of the handler stop.</summary>
    Services,

    /// <summary>The handler is disposed.</summary>
    Handler,

    /// <summary>The handler's container is disposed, and the HTTP port closes.</summary>
    Last,
}

/// <summary>Adds tasks to the stop stages.</summary>
internal static class NodeStages
{
    private sealed class HandOverTasks : ConcurrentQueue<Lazy<Task>>;

    /// <summary>Runs a task in a stop stage. The stage waits for it until its time limit.</summary>
    public static void OnStop(this ActorSystem system, StopStage stage, string name, Func<Task> task)
    {
        var once = new Lazy<Task>(task);
        if (stage == StopStage.HandOver)
            HandOverOf(system).Enqueue(once);
        CoordinatedShutdown.Get(system).AddTask(PhaseOf(stage), name, async () =>
        {
            await once.Value.ConfigureAwait(false);
            return Done.Instance;
        });
    }

    /// <summary>Begins a task in <see cref="StopStage.Leave"/>, and waits for it longer than that stage's time limit.</summary>
    public static void OnLongLeave(this ActorSystem system, string name, Func<Task> task, Func<TimeSpan> extra)
    {
        var limited = new Lazy<Task>(() => task().WaitAsync(CoordinatedShutdown.Get(system).Timeout(PhaseOf(StopStage.Leave)) + extra()));
        system.OnStop(StopStage.Leave, name, () => Task.FromResult(limited.Value));
        system.OnStop(StopStage.FinishLeaving, name, () => limited.Value);
    }

    /// <summary>Runs <see cref="StopStage.HandOver"/> ahead of the shutdown, which then only waits for it. The node keeps serving.</summary>
    public static Task HandOverAsync(this ActorSystem system) => Task.WhenAll(HandOverOf(system).Select(task => task.Value));

    /// <summary>Starts a step that calls back when it is done. The task completes then, or after the limit, and never fails.</summary>
    public static async Task StepAsync(Action<Action> begin, TimeSpan limit)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        begin(() => done.TrySetResult());
        await done.Task.WaitAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static HandOverTasks HandOverOf(ActorSystem system) => NodeParts.GetOrAdd(system, static _ => new HandOverTasks());

    private static string PhaseOf(StopStage stage) => stage switch
    {
        StopStage.HandOver => "hand-over-data",
        StopStage.Leave => CoordinatedShutdown.PhaseBeforeServiceUnbind,
        StopStage.FinishLeaving => "finish-leaving",
        StopStage.AfterClients => CoordinatedShutdown.PhaseServiceRequestsDone,
        StopStage.Services => CoordinatedShutdown.PhaseServiceStop,
        StopStage.Handler => CoordinatedShutdown.PhaseClusterShutdown,
        _ => CoordinatedShutdown.PhaseBeforeActorSystemTerminate,
    };
}
