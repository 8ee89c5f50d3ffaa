using Akka.Actor;
using Akka.Event;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Lifecycle;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Turns;

namespace ClusterActors.Rooms.OneWay;

/// <summary>Delivers a room's one-way calls once they are durable, one at a time for each target. It belongs to one <see cref="RoomActor"/>.</summary>
/// <remarks>The time of a retry is in the record, and the alarm index wakes the room for it.</remarks>
internal sealed class RoomCourier(RoomRuntime runtime, RoomInstance instance, IActorRef actor) : IDisposable
{
    /// <summary>Tells the room's actor how a delivery has ended.</summary>
    public sealed record Ended(RoomCourier Owner, OneWayCall Call, Exception? Failure) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private readonly CancellationTokenSource _stop = new();
    private readonly HashSet<long> _sending = [];

    // The calls that the room's previous instance may have sent.
    private readonly HashSet<OneWayCall> _inherited = [.. instance.Committed.Relations.Heads];

    /// <summary>Starts the deliveries that can start.</summary>
    /// <returns>Whether any call is due or not durable yet.</returns>
    public bool Continue()
    {
        var committed = instance.Committed.Relations.Outgoing;
        if (instance.Relations.Outgoing.IsEmpty)
            return !committed.IsEmpty;
        var now = runtime.Node.Now;
        var due = instance.Relations.Heads.Where(call => call.RetryAt <= now).ToList();
        foreach (var call in due.Where(call => !_sending.Contains(call.Stream)).Intersect(committed))
        {
            _sending.Add(call.Stream);
            SendAsync(call).PipeTo(actor, success: _ => new Ended(this, call, null), failure: failure => new Ended(this, call, failure));
        }

        return due.Count > 0 || instance.Relations.Outgoing != committed;
    }

    /// <summary>Removes a call that its target has handled or refused. A call that has failed gets another attempt, or is set aside.</summary>
    /// <returns>Whether the record has changed.</returns>
    public bool End(Ended ended)
    {
        var (_, call, failure) = ended;
        _sending.Remove(call.Stream);

        // An operator may have deleted the room meanwhile.
        if (!instance.Relations.Outgoing.Contains(call))
            return false;
        var isRefused = failure is RoomException { Error: RoomError.Refused };
        if (isRefused)
            runtime.Monitor!.OneWayRefused(instance.Key, call, failure!.Message);
        instance.Relations = failure is null || isRefused ? instance.Relations.WithoutOutgoing(call) : AfterFailure(call, failure);
        return true;
    }

    /// <summary>Stops the attempts. The room's next instance repeats them.</summary>
    public void Dispose() => _ = _stop.CancelAsync();

    private static RequestBody RequestOf(OneWayCall call)
    {
        var position = new CallPosition(call.Stream, call.Sequence);
        return call.IsEnd ? new EndOfStreamRequest(position) : new OneWayRequest(new SerializedCall(call.Call, call.Json), position);
    }

    /// <summary>Whether the call itself may be at fault, and has certainly had no effect. An outage ends by itself, and sets no call aside.</summary>
    private static bool CountsAsAttempt(Exception failure) =>
        failure is RoomException { MayHaveHappened: false, Error: RoomError.Failed or RoomError.Unknown or RoomError.TooLarge or RoomError.Cycle };

    private Task<NoReply> SendAsync(OneWayCall call)
    {
        var now = RoomRuntime.RealNow;
        var attempt = new OutgoingCall(call.Target, RequestOf(call), now, runtime.DeadlineAfter(now))
        {
            IsResend = _inherited.Remove(call),
            Trace = call.Trace,
        };
        return runtime.Caller.Start<NoReply>(attempt, _stop.Token);
    }

    private RoomRelations AfterFailure(OneWayCall call, Exception failure)
    {
        var now = runtime.Node.Now;
        var counts = CountsAsAttempt(failure);
        var monitor = runtime.Monitor!;
        var failed = call.AfterFailure(now, failure.Message, counts);
        var isFatal = failure is RoomException { ExceptionType: CrashGuard.ErrorType } && runtime.Options.MaxSendAttempts != int.MaxValue;
        if (!counts || (!isFatal && failed.Failures < runtime.Options.MaxSendAttempts))
        {
            var waiting = instance.Relations.Outgoing.Count(each => each.Stream == call.Stream) - 1;
            var problem = $"{failure.Message} It is tried again in {(failed.RetryAt - now) / 1000} s. Calls that wait for it: {waiting}.";
            monitor.SendFailed(instance.Type, instance.Key.Id, call, problem);
            return instance.Relations.WithFailed(call, failed);
        }

        // The target only remembers the stream for longer.
        if (call.IsEnd)
            return instance.Relations.WithoutOutgoing(call);
        var aside = failed.SetAside();
        monitor.SetAside(instance.Type, instance.Key.Id, aside, failure.Message);
        return instance.Relations.WithSetAside(call, aside);
    }
}
