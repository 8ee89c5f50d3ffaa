using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Worker;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Features;
using ClusterActors.Rooms.Jobs;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Operations;

/// <summary>
/// Keeps this worker's rooms stopped while an import replaces them (R19). The hold ends when the import says so, or when it is no longer renewed.
/// The actor has no children.
/// </summary>
/// <param name="rooms">The worker's rooms; <see langword="null"/> if it has none in the fleet store.</param>
internal sealed class ImportHoldActor(RoomFeatures? rooms) : UntypedActor
{
    private sealed record Lapsed(long Renewal) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Hold(string Import, string By, HoldStatus Status);

    private readonly ILoggingAdapter _log = Logging.GetLogger(Context.System, typeof(Room));
    private Hold? _hold;
    private ITimer? _lease;
    private long _renewals;

    public static Props Props(RoomFeatures? rooms) => Akka.Actor.Props.Create(() => new ImportHoldActor(rooms));

    protected override void PostStop() => End();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case HoldRequest request when _hold is { } other && other.Import != request.Import:
                Sender.Tell(Reply.Failed(FailureCode.Conflict, $"{other.By} is importing another backup"));
                break;
            case HoldRequest { Ends: false } request when rooms is not null:
                _hold = Renew(rooms, _hold ?? Begin(request));
                Sender.Tell(_hold.Status.ToReply());
                break;
            case HoldRequest request when _hold is { } ended:
                End();
                if (request.IsPartial)
                    _log.Error("The import by {By} has failed, so rooms run again. They may be restored only in part. Run the import again", ended.By);
                else
                    _log.Info("audit: rooms run again after the import by {By}", ended.By);
                if (request.IsPartial)
                    RecordFailure(ended.By, "has failed");
                Sender.Tell(ended.Status.ToReply());
                break;
            case HoldRequest request:
                if (request.IsPartial)
                    RecordFailure(request.By, "has failed");
                Sender.Tell(new HoldStatus(Hold: null).ToReply());
                break;
            case Lapsed lapsed when lapsed.Renewal == _renewals && _hold is { } abandoned:
                End();
                _log.Error(
                    "The import by {By} has been silent for {Seconds} s, so rooms run again. They may be restored only in part. "
                        + "Unless that import reports success, run it again",
                    abandoned.By,
                    HoldRequest.Lease.TotalSeconds);
                RecordFailure(abandoned.By, "has stopped responding");
                break;
            case Lapsed:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>Fails the calls in flight, because a call that a stopped room or job has made must not reach a restored room.</summary>
    /// <returns>How many were calls of the application.</returns>
    private static int FailCalls(RoomContext context)
    {
        var failed = 0;

        // A watcher changes nothing, and gets the restored view afterwards.
        foreach (var call in context.Caller.ListInFlight().Where(call => call.Request?.Body is not (null or WatchRequest)))
        {
            call.Fail(RoomError.Unavailable, WorkGate.ImportProblem);
            if (call.Request!.Body is CallRequest && call.Room.Type != ScheduleRoom.TypeName)
                failed++;
        }

        return failed;
    }

    /// <summary>Adds an event to this worker's next report. Managers accept only commands and refusals there, and set the time and the node.</summary>
    private static void RecordFailure(string? by, string outcome) => Context.System.EventStream.Publish(new WorkerEvents.EventOccurred(
        new FleetEvent(0, FleetEventKind.Refused, "", $"backup import {outcome}, so the data may be restored only in part") { By = by }));

    private Hold Begin(HoldRequest request)
    {
        var by = request.By ?? "anonymous";
        _log.Warning("audit: no room runs on this worker while {By} imports a backup", by);
        return new Hold(request.Import, by, new HoldStatus(RandomId.Next()));
    }

    /// <summary>Extends the lease, and stops what still runs.</summary>
    private Hold Renew(RoomFeatures features, Hold hold)
    {
        var context = features.Context;
        var self = Self;
        var lapsed = new Lapsed(++_renewals);
        _lease?.Dispose();
        _lease = context.Clock.NewTimer(() => self.Tell(lapsed, ActorRefs.NoSender));
        _lease.Change(HoldRequest.Lease, Timeout.InfiniteTimeSpan);

        // The gate does not know the rooms that are loading, and those that are stopping are no longer live.
        var entered = context.Node.Gate.HoldForImport(hold.By);
        var live = context.Types.All.SelectMany(type => type.Live.Values).ToList();
        live.ForEach(room => room.Actor.Tell(new WorkGate.ImportBegun(), ActorRefs.NoSender));
        var running = Math.Max(entered, live.Count);

        // A room cancels its own jobs. The run of a schedule whose room is on another worker remains.
        if (running == 0)
            features.Jobs.LeaseBound.Cancel();
        running += features.Jobs.LeaseBound.Count;
        var failed = running == 0 ? FailCalls(context) : 0;
        return hold with { Status = hold.Status with { Running = running, FailedCalls = hold.Status.FailedCalls + failed } };
    }

    private void End()
    {
        if (_hold is not null)
            rooms!.Context.Node.Gate.EndImport();
        _lease?.Dispose();
        _hold = null;
    }
}
