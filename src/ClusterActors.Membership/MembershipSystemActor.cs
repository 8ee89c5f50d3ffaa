using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Core;
using ClusterActors.Gateway.Links;

namespace ClusterActors.Membership;

/// <summary>
/// Keeps this node in the fleet's Akka.Cluster by running a separate actor system. It starts the system when the ports are
/// open, and restarts it with backoff if it stops or fails to start. The node keeps serving meanwhile.
/// </summary>
/// <remarks>
/// States: Waiting (until the ports are open or wait for data), Starting (until the system starts or fails), Living (until
/// it stops), Pausing (until the backoff ends), Leaving (until it stops or times out) and Gone.
/// </remarks>
internal sealed class MembershipSystemActor : PartActor
{
    /// <summary>Leaves the Akka.Cluster permanently.</summary>
    /// <param name="Done">Called when this node has left, or after the timeout.</param>
    /// <param name="Extra">How much longer than <see cref="LeaveTimeout"/> it may take.</param>
    public sealed record Leave(Action Done, TimeSpan Extra = default) : INoSerializationVerificationNeeded;

    private sealed record CheckStartup : INoSerializationVerificationNeeded;

    private sealed record Begin : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Started(ActorSystem System) : INoSerializationVerificationNeeded;

    private sealed record NotStarted(string Reason) : INoSerializationVerificationNeeded;

    private sealed record Ended : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record LeaveTimedOut(TimeSpan After) : INoSerializationVerificationNeeded;

    /// <summary>The timeout for a graceful leave. After it, the other members detect the departure themselves.</summary>
    public static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(8);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly Startup _startup;
    private readonly Func<Task<ActorSystem>> _create;
    private readonly TimeProvider _time;
    private RedialBackoff _backoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));
    private ActorSystem? _system;
    private Action? _left;
    private long _startedAt;

    public MembershipSystemActor(Startup startup, Func<Task<ActorSystem>> create, TimeProvider time)
    {
        _startup = startup;
        _create = create;
        _time = time;
        Become(Waiting);
    }

    /// <param name="startup">Signals when the ports are open.</param>
    /// <param name="create">Creates the system. May block, and throws on failure.</param>
    /// <param name="time">Clock; only the timestamp is used.</param>
    public static Props Props(Startup startup, Func<Task<ActorSystem>> create, TimeProvider time) =>
        Akka.Actor.Props.Create(() => new MembershipSystemActor(startup, create, time));

    protected override void PreStart()
    {
        var self = Self;
        _startup.Opened.ContinueWith(
            _ => self.Tell(new Begin(), ActorRefs.NoSender), CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
        Timers.StartPeriodicTimer(nameof(CheckStartup), new CheckStartup(), CheckInterval);
    }

    protected override void PostStop() => _system?.Terminate();

    protected override void OnReceive(object message) => Unhandled(message);

    private void Waiting(object message)
    {
        switch (message)
        {
            // Fetching data from other servers can take long, and they need to know the members meanwhile.
            case Begin:
            case CheckStartup when _startup.WaitsFor is not null:
                Timers.Cancel(nameof(CheckStartup));
                Start();
                break;
            case CheckStartup:
                break;
            case Leave leave:
                FinishLeaving(leave.Done);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Start()
    {
        var self = Self;
        new Thread(() => _ = CreateAsync(self)) { IsBackground = true, Name = "membership" }.Start();
        Become(Starting);
    }

    [SuppressMessage("Design", "CA1031", Justification = "The node keeps running without the system after any start failure.")]
    private async Task CreateAsync(IActorRef self)
    {
        try
        {
            self.Tell(new Started(await _create().ConfigureAwait(false)), ActorRefs.NoSender);
        }
        catch (Exception failure)
        {
            self.Tell(new NotStarted(failure.Message), ActorRefs.NoSender);
        }
    }

    private void Starting(object message)
    {
        switch (message)
        {
            case Started started:
                Live(started.System);
                break;
            case NotStarted when _startup.Ready.IsFaulted:
                FinishLeaving(_left);
                break;
            case NotStarted failure:
                Pause($"This server cannot join the Akka.Cluster: {failure.Reason}");
                break;
            case Leave leave:
                BeginLeaving(leave);
                break;
            case LeaveTimedOut late:
                WarnOfCut(late);
                FinishLeaving(_left!);
                break;
            case Begin:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Live(ActorSystem system)
    {
        var self = Self;
        _system = system;
        _startedAt = _time.GetTimestamp();
        system.WhenTerminated.ContinueWith(
            _ => self.Tell(new Ended(), ActorRefs.NoSender), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
        Become(SystemRunning);
        if (_left is not null)
            LeaveCluster(system);
    }

    private void SystemRunning(object message)
    {
        switch (message)
        {
            case Ended:
                _backoff = _backoff.Lost(_time.GetElapsedTime(_startedAt));
                Pause($"This server is no longer a member of the Akka.Cluster: {WhyEnded(_system!)}");
                break;
            case Leave leave:
                BeginLeaving(leave);
                LeaveCluster(_system!);
                break;
            case Begin:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private static string WhyEnded(ActorSystem system) => CoordinatedShutdown.Get(system).ShutdownReason switch
    {
        CoordinatedShutdown.ClusterDowningReason => "the other members could not reach it",
        CoordinatedShutdown.ClusterJoinUnsuccessfulReason => "it was in a different cluster than the rest of the fleet",
        CoordinatedShutdown.ClusterLeavingReason => "it was asked to leave",
        var reason => $"its actor system ended ({reason?.GetType().Name ?? "for no known reason"})",
    };

    private void Pause(string reason)
    {
        _system = null;
        if (_left is not null)
        {
            FinishLeaving(_left);
            return;
        }

        (var pause, _backoff) = _backoff.Fail(Random.Shared.NextDouble());
        Log.Warning("{Reason}; rejoining in {Pause:0.0} s. Its clients and links are not affected", reason, pause.TotalSeconds);
        Timers.StartSingleTimer(nameof(Begin), new Begin(), pause);
        Become(Pausing);
    }

    private void Pausing(object message)
    {
        switch (message)
        {
            case Begin:
                Start();
                break;
            case Leave leave:
                FinishLeaving(leave.Done);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void BeginLeaving(Leave leave)
    {
        _left = leave.Done;
        Timers.StartSingleTimer(nameof(LeaveTimedOut), new LeaveTimedOut(LeaveTimeout + leave.Extra), LeaveTimeout + leave.Extra);
    }

    /// <summary>Leaves gracefully, so that the other members need not detect a failure.</summary>
    private void LeaveCluster(ActorSystem system)
    {
        _ = CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClrExitReason.Instance);
        Become(Leaving);
    }

    private void Leaving(object message)
    {
        if (message is LeaveTimedOut late)
            WarnOfCut(late);
        if (message is Ended or LeaveTimedOut)
            FinishLeaving(_left!);
        else
            Unhandled(message);
    }

    private void WarnOfCut(LeaveTimedOut late) => Log.Warning(
        "This node has not left the Akka.Cluster within {Seconds:0} s, so the stop cuts its actors and their shutdown tasks short. "
            + "A longer fleetStore.handOverTimeout gives the actors of AddFleetActors more time",
        late.After.TotalSeconds);

    private void FinishLeaving(Action? done)
    {
        Timers.CancelAll();
        done?.Invoke();
        Become(Gone);
    }

    private void Gone(object message)
    {
        if (message is Leave leave)
            leave.Done();
        else if (message is Started late)
            late.System.Terminate();
    }
}
