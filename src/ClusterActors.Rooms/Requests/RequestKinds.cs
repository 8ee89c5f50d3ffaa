using System.Buffers.Text;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json;
using ClusterActors.Rooms.Access;
using ClusterActors.Rooms.Jobs;
using ClusterActors.Rooms.Keys;
using ClusterActors.Rooms.Lifecycle;
using ClusterActors.Rooms.OneWay;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Turns;
using ClusterActors.Rooms.Types;
using ClusterActors.Rooms.Watching;

namespace ClusterActors.Rooms.Requests;

/// <summary>Names a <see cref="RequestBody"/> on the wire. A worker refuses the kinds that were added after its version.</summary>
internal enum RequestKind : byte
{
    Call = 0,
    Delete = 1,
    Wake = 2,
    KeepAlive = 3,

    // Since version 0.8.
    OneWay = 4,
    EndOfStream = 5,
    Subscribe = 6,
    Unsubscribe = 7,

    // Since version 0.9.
    Start = 8,
    Resolve = 9,
    Watch = 10,
    BeginJob = 11,
    EndJob = 12,
    JobCall = 13,

    // Since version 0.10.
    Resume = 14,
    Attempt = 15,
    JobGivenUp = 16,
    Decide = 17,
    Enveloped = 30,
    UserDelete = 31,
    CheckReader = 32,
    Project = 35,
}

/// <summary>Reads the wire format of all requests to rooms.</summary>
/// <remarks>
/// To add a kind, give it a number, a case in <see cref="Read"/> and a class, all in this file. The compiler reports a number without a case,
/// and a class that lacks its wire format or its answer.
/// </remarks>
internal static class RequestKinds
{
    private const string LostPosition = "A worker of version 0.7 has forwarded the call, and has dropped its position.";
    private const string LostAttempt = "A worker of version 0.8 has forwarded the request, and has dropped its attempt.";

    public static RequestBody Decode(WireBody wire)
    {
        try
        {
            var body = Enum.IsDefined(wire.Kind) ? Read(wire) : new UnknownRequest(wire);
            return wire.Trailer is { } trailer ? body.In(Envelope.Read(trailer, isRequired: false)) : body;
        }
        catch (Exception failure) when (failure is JsonException or FormatException)
        {
            return new UnusableRequest(wire, RoomStatus.Failed, $"The room's worker cannot read the request: {failure.Message}");
        }
    }

    private static RequestBody Read(WireBody wire)
    {
        var call = new SerializedCall(wire.Call, wire.Payload);
        var hasNumbers = wire.Numbers != default;
        var position = new CallPosition(wire.Numbers.First, wire.Numbers.Second);
        var attempt = new JobAttempt(wire.Numbers.First, wire.Numbers.Second);

#pragma warning disable CS8524 // Decode has handled the undefined numbers. A default case would hide a missing kind from the compiler.
        return wire.Kind switch
#pragma warning restore CS8524
        {
            RequestKind.OneWay or RequestKind.EndOfStream when !hasNumbers => new UnusableRequest(wire, RoomStatus.Retry, LostPosition),
            RequestKind.BeginJob or RequestKind.EndJob or RequestKind.JobCall when !hasNumbers => new UnusableRequest(wire, RoomStatus.Retry, LostAttempt),
            RequestKind.Call => new CallRequest(call),
            RequestKind.Delete when wire.Payload.Length > 0 => new ForcedDeleteRequest(),
            RequestKind.Delete => new DeleteRequest(hasNumbers ? attempt : null),
            RequestKind.Wake => new WakeRequest(Utf8Parser.TryParse(wire.Payload, out long token, out _) ? token : WakeRequest.NoEntry),
            RequestKind.KeepAlive => new KeepAliveRequest(),
            RequestKind.OneWay => new OneWayRequest(call, position),
            RequestKind.EndOfStream => new EndOfStreamRequest(position),
            RequestKind.Subscribe => new SubscribeRequest(wire.ReadJson<Subscription>()),
            RequestKind.Unsubscribe => new UnsubscribeRequest(wire.ReadJson<Subscription>()),
            RequestKind.Start => new StartRequest(),
            RequestKind.Resolve => new ResolveRequest(wire.ReadJson<Resolution>()),
            RequestKind.Watch => new WatchRequest(wire.ReadJson<WatchPoll>()),
            RequestKind.BeginJob => new BeginJobRequest(attempt.Run),
            RequestKind.EndJob when wire.Payload.Length > 0 => new FailJobRequest(attempt, Encoding.UTF8.GetString(wire.Payload)),
            RequestKind.EndJob => new CompleteJobRequest(attempt),
            RequestKind.JobCall => new JobCallRequest(call, attempt),
            RequestKind.Resume => new ResumeRequest(wire.ReadJson<long>()),
            RequestKind.Attempt => new AttemptRequest(wire.ReadJson<AttemptReport>()),
            RequestKind.JobGivenUp => new JobGivenUpRequest(wire.ReadJson<long>()),
            RequestKind.Project => new ProjectRequest(wire.ReadJson<long>()),
            RequestKind.Decide => new DecideRequest(wire.ReadJson<WorkDecision>()),
            RequestKind.Enveloped => Unwrap(wire),
            RequestKind.UserDelete => new UserDeleteRequest(hasNumbers ? attempt : null),
            RequestKind.CheckReader => new CheckReaderRequest(),
        };
    }

    private static RequestBody Unwrap(WireBody wire)
    {
        var (envelope, content) = Envelope.Unwrap(wire);
        return Decode(content).In(envelope);
    }
}

/// <summary>Runs the handler of a call.</summary>
internal sealed class CallRequest(SerializedCall call) : HandlerRequest(call)
{
    public override RequestKind Kind => RequestKind.Call;

    public override bool TryAnswer(RoomDispatcher room, RoomRequest request) => KeyAnswers.TryAnswer(room, request);

    protected override WireBody Encode() => new(Kind, Call.Name, Call.Json);
}

/// <summary>Deletes the room after the calls that are queued.</summary>
/// <param name="sender">The attempt of the room's job that asks for it, unless that has ended; <see langword="null"/> for any other caller.</param>
internal sealed class DeleteRequest(JobAttempt? sender) : RecordRequest
{
    public bool IsFromJob => sender is not null;

    public override RequestKind Kind => RequestKind.Delete;

    protected override void Answer(RoomDispatcher room, RoomRequest request)
    {
        if (sender is not { } attempt || !JobAnswers.TryRefuse(room, request, attempt))
            room.Delete(request, isForced: false);
    }

    protected override WireBody Encode() => new(Kind, "", [], sender?.Numbers ?? default);
}

/// <summary>Deletes the room for an operator, ahead of the running and the queued calls, and with its undelivered one-way calls.</summary>
internal sealed class ForcedDeleteRequest : RecordRequest
{
    public override RequestKind Kind => RequestKind.Delete;

    public override bool GoesAhead(RoomInstance room) => true;

    protected override void Answer(RoomDispatcher room, RoomRequest request) => room.Delete(request, isForced: true);

    protected override WireBody Encode() => WireBody.OfJson(Kind, true);
}

/// <summary>Runs the alarms that are due, and writes the record.</summary>
/// <param name="token">The entry of the alarm index that the room must not rely on afterwards, or <see cref="NoEntry"/>.</param>
internal sealed class WakeRequest(long token) : RecordRequest
{
    public const long NoEntry = 0;

    public long Token => token;

    public override RequestKind Kind => RequestKind.Wake;

    public override bool IsRepeatable => true;

    public override bool NeedsObject(RoomInstance room) => room.MustStart;

    protected override void Answer(RoomDispatcher room, RoomRequest request)
    {
        // The write proves that this is the current instance, so the scanner may remove the entry afterwards.
        room.Instance.ForgetIndexEntry(token, room.IsBusy);
        room.Outbox.RequestWrite();
        room.Acknowledge(request);
    }

    protected override WireBody Encode() => new(Kind, "", Encoding.UTF8.GetBytes(token.ToString(CultureInfo.InvariantCulture)));
}

/// <summary>Starts an alarm scanner if it is not running. It has no reply, and no room accepts it.</summary>
internal sealed class KeepAliveRequest : RefusedRequest
{
    public override RequestKind Kind => RequestKind.KeepAlive;

    protected override WireBody Encode() => new(Kind, "", []);
}

/// <summary>Runs the handler of a one-way call, unless it has run.</summary>
internal sealed class OneWayRequest(SerializedCall call, CallPosition position) : HandlerRequest(call)
{
    public CallPosition Position => position;

    public override RequestKind Kind => RequestKind.OneWay;

    public override bool GrowsRecord => true;

    private string Key => string.Create(CultureInfo.InvariantCulture, $"call:{position.Stream:x}:{position.Sequence}");

    public override RoomRelations Change(RoomRelations relations) => relations.WithReceived(position);

    public override string? SuspectKey(RoomInstance room, RoomRequest request) =>
        request.IsResend || (!room.Unfinished.IsEmpty && room.Unfinished.ContainsKey(Key)) ? Key : null;

    public override bool TryAnswer(RoomDispatcher room, RoomRequest request)
    {
        var hasReceived = room.Instance.Relations.HasReceived(position, request.SentAt);
        if (hasReceived == false)
            return false;
        var reply = hasReceived == true
            ? RoomReply.Of(request, RoomStatus.Done)
            : RoomReply.Of(request, RoomStatus.Failed, "The attempt is too old to tell whether it is a repetition.");
        room.Outbox.Answer(request, reply, changesRecord: false);
        return true;
    }

    protected override WireBody Encode() => new(Kind, Call.Name, Call.Json, (position.Stream, position.Sequence));
}

/// <summary>Lets the room forget a stream of one-way calls.</summary>
internal sealed class EndOfStreamRequest(CallPosition last) : RecordRequest
{
    public override RequestKind Kind => RequestKind.EndOfStream;

    protected override void Answer(RoomDispatcher room, RoomRequest request)
    {
        room.Instance.Relations = room.Instance.Relations.WithEnded(last.Stream, request.SentAt);
        room.Outbox.Answer(request, RoomReply.Of(request, RoomStatus.Done), changesRecord: true);
    }

    protected override WireBody Encode() => new(Kind, "", [], (last.Stream, last.Sequence));
}

/// <summary>Retries or drops one-way calls that are set aside. The reply is their number.</summary>
internal sealed class ResolveRequest(Resolution resolution) : RecordRequest
{
    public override RequestKind Kind => RequestKind.Resolve;

    protected override void Answer(RoomDispatcher room, RoomRequest request)
    {
        var (relations, count) = room.Instance.Relations.Resolved(resolution, call => NestedEffects.WouldRepeat(room.Runtime, call));
        room.Instance.Relations = relations;
        room.Outbox.Answer(request, RoomReply.WithNumber(request, count), changesRecord: count > 0);
    }

    protected override WireBody Encode() => WireBody.OfJson(Kind, resolution);
}

/// <summary>Begins a subscription.</summary>
internal sealed class SubscribeRequest(Subscription subscription) : TurnRequest
{
    public override RequestKind Kind => RequestKind.Subscribe;

    public override bool GrowsRecord => true;

    public override RoomRelations Change(RoomRelations relations) => relations.With(subscription);

    public override bool TryAnswer(RoomDispatcher room, RoomRequest request)
    {
        if (room.Instance.Relations.FindSubscription(subscription.ConnectionId) is not { } existing)
            return false;
        if (existing.Ticket >= subscription.Ticket)
        {
            room.Outbox.Answer(request, RoomReply.Of(request, RoomStatus.Done), changesRecord: false);
            return true;
        }

        _ = room.Runtime.Subscriptions.EndAsync(request.Room, existing);
        room.Refuse(request, RoomStatus.Retry, "The client's previous subscription has not ended yet.");
        return true;
    }

    public override ValueTask<RoomReply> RunAsync(RoomTurn turn, CancellationToken cancel) => turn.ChangeSubscriptionAsync(subscription, begins: true, cancel);

    protected override WireBody Encode() => WireBody.OfJson(Kind, subscription);
}

/// <summary>Ends a subscription.</summary>
internal sealed class UnsubscribeRequest(Subscription subscription) : TurnRequest
{
    public override RequestKind Kind => RequestKind.Unsubscribe;

    public override bool CanBeRefused => false;

    public override RoomRelations Change(RoomRelations relations) => relations.Without(subscription);

    public override bool TryAnswer(RoomDispatcher room, RoomRequest request)
    {
        if (room.Instance.Relations.Subscriptions.Contains(subscription))
            return false;
        room.Outbox.Answer(request, RoomReply.Of(request, RoomStatus.Done), changesRecord: false);
        return true;
    }

    public override ValueTask<RoomReply> RunAsync(RoomTurn turn, CancellationToken cancel) => turn.ChangeSubscriptionAsync(subscription, begins: false, cancel);

    protected override WireBody Encode() => WireBody.OfJson(Kind, subscription);
}

/// <summary>Starts the user's object for its subscribers.</summary>
internal sealed class StartRequest : RecordRequest
{
    public override RequestKind Kind => RequestKind.Start;

    public override bool IsRepeatable => true;

    public override bool GoesAhead(RoomInstance room) => !NeedsObject(room);

    public override bool NeedsObject(RoomInstance room) => room is { IsStarted: false, IsDeleted: false };

    protected override void Answer(RoomDispatcher room, RoomRequest request) => room.Acknowledge(request);

    protected override WireBody Encode() => new(Kind, "", []);
}

/// <summary>Waits for changes of what a worker watches.</summary>
internal sealed class WatchRequest(WatchPoll poll) : RecordRequest
{
    public override RequestKind Kind => RequestKind.Watch;

    public override bool IsRepeatable => true;

    public override bool GoesAhead(RoomInstance room) => true;

    protected override void Answer(RoomDispatcher room, RoomRequest request) => room.Watchers.Accept(request, poll);

    protected override WireBody Encode() => WireBody.OfJson(Kind, poll);
}

/// <summary>Begins the next attempt of a job. The reply is its number.</summary>
/// <param name="run">The <see cref="Job.Run"/>.</param>
internal sealed class BeginJobRequest(long run) : RecordRequest
{
    public override RequestKind Kind => RequestKind.BeginJob;

    // A job is useless if the object cannot start.
    public override bool NeedsObject(RoomInstance room) => room is { IsStarted: false, IsDeleted: false };

    protected override void Answer(RoomDispatcher room, RoomRequest request) => JobAnswers.Begin(room, request, run);

    protected override WireBody Encode() => new(Kind, "", [], (run, 0));
}

/// <summary>Ends a job whose attempt has returned.</summary>
internal sealed class CompleteJobRequest(JobAttempt attempt) : RecordRequest
{
    public override RequestKind Kind => RequestKind.EndJob;

    protected override void Answer(RoomDispatcher room, RoomRequest request) => JobAnswers.Complete(room, request, attempt);

    protected override WireBody Encode() => new(Kind, "", [], attempt.Numbers);
}

/// <summary>Ends an attempt that has thrown or timed out.</summary>
/// <param name="attempt">The attempt.</param>
/// <param name="error">Why it has failed. It is not empty.</param>
internal sealed class FailJobRequest(JobAttempt attempt, string error) : RecordRequest
{
    public override RequestKind Kind => RequestKind.EndJob;

    protected override void Answer(RoomDispatcher room, RoomRequest request) => JobAnswers.Fail(room, request, attempt, error, isPermanent: false);

    protected override WireBody Encode() => new(Kind, "", Encoding.UTF8.GetBytes(error), attempt.Numbers);
}

/// <summary>Runs the handler of a call that a job makes, unless its attempt has ended.</summary>
internal sealed class JobCallRequest(SerializedCall call, JobAttempt attempt) : HandlerRequest(call)
{
    public override RequestKind Kind => RequestKind.JobCall;

    public override bool TryAnswer(RoomDispatcher room, RoomRequest request) =>
        JobAnswers.TryRefuse(room, request, attempt) || KeyAnswers.TryAnswer(room, request);

    protected override WireBody Encode() => new(Kind, Call.Name, Call.Json, attempt.Numbers);
}

/// <summary>Starts a room so that its jobs run. The reply is 1 if its record names a <see cref="IndexEntry.WorkMarker"/>, and otherwise 0.</summary>
/// <param name="token">That marker, or <see cref="WakeRequest.NoEntry"/>.</param>
internal sealed class ResumeRequest(long token) : RecordRequest
{
    public override RequestKind Kind => RequestKind.Resume;

    public override bool IsRepeatable => true;

    public override bool GoesAhead(RoomInstance room) => room.Problem is null;

    protected override void Answer(RoomDispatcher room, RoomRequest request)
    {
        // The write proves that this is the current instance, so the marker may be removed afterwards.
        var isNamed = room.Instance.Record.Marker?.Token == token;
        if (!isNamed && token != WakeRequest.NoEntry)
            room.Outbox.RequestWrite();
        room.Outbox.Hold(new HeldReply(request, RoomReply.WithNumber(request, isNamed ? 1 : 0) with { IsRecorded = true }));
    }

    protected override WireBody Encode() => WireBody.OfJson(Kind, token);
}

/// <summary>Tells the room something about an attempt that <see cref="RequestKind.EndJob"/> cannot express.</summary>
internal sealed class AttemptRequest(AttemptReport report) : RecordRequest
{
    public override RequestKind Kind => RequestKind.Attempt;

    protected override void Answer(RoomDispatcher room, RoomRequest request) => JobAnswers.Note(room, request, report);

    protected override WireBody Encode() => WireBody.OfJson(Kind, report);
}

/// <summary>Tells the room's code that a job was given up, and sets the job aside in the same write.</summary>
/// <param name="run">The <see cref="Job.Run"/>.</param>
internal sealed class JobGivenUpRequest(long run) : TurnRequest
{
    public override RequestKind Kind => RequestKind.JobGivenUp;

    public override bool CanBeRefused => false;

    public override string SuspectKey(RoomInstance room, RoomRequest request) => string.Create(CultureInfo.InvariantCulture, $"job:{run:x}");

    public override void GiveUp(RoomDispatcher room, RoomRequest request) => JobAnswers.SetAside(room, request, run);

    public override bool TryAnswer(RoomDispatcher room, RoomRequest request) => JobAnswers.TryRefuseUnlessGivenUp(room, request, run);

    public override ValueTask<RoomReply> RunAsync(RoomTurn turn, CancellationToken cancel) => turn.SetJobAsideAsync(run, cancel);

    protected override WireBody Encode() => WireBody.OfJson(Kind, run);
}

/// <summary>Cancels, retries or drops work for an operator. The reply is a <see cref="WorkResult"/>.</summary>
internal sealed class DecideRequest(WorkDecision decision) : RecordRequest
{
    public override RequestKind Kind => RequestKind.Decide;

    protected override void Answer(RoomDispatcher room, RoomRequest request)
    {
        var (record, result) = decision.ApplyTo(room.Instance.Record, room.Runtime.Node.Now, call => NestedEffects.WouldRepeat(room.Runtime, call));
        if (result.Count > 0)
            room.Change(record);
        var json = JsonSerializer.SerializeToUtf8Bytes(result, RoomRelations.Format);
        room.Outbox.Answer(request, new RoomReply(request.Id, RoomStatus.Done, json), changesRecord: result.Count > 0);
    }

    protected override WireBody Encode() => WireBody.OfJson(Kind, decision);
}

/// <summary>Deletes a room for a user. It takes a turn, because the rules must allow it.</summary>
/// <param name="sender">The attempt of the room's job that asks for it; <see langword="null"/> for any other caller.</param>
internal sealed class UserDeleteRequest(JobAttempt? sender) : TurnRequest
{
    public override RequestKind Kind => RequestKind.UserDelete;

    public override string Name => nameof(RequestKind.Delete);

    public override bool TryAnswer(RoomDispatcher room, RoomRequest request) => sender is { } attempt && JobAnswers.TryRefuse(room, request, attempt);

    public override ValueTask<RoomReply> RunAsync(RoomTurn turn, CancellationToken cancel)
    {
        turn.Deletes = true;
        return new(RoomReply.Of(turn.Request!, RoomStatus.Done));
    }

    protected override WireBody Encode() => new(Kind, "", [], sender?.Numbers ?? default);
}

/// <summary>Asks the rules whether a user may read. The reply is the <see cref="HistoryMark"/> at that time.</summary>
internal sealed class CheckReaderRequest : TurnRequest
{
    public override RequestKind Kind => RequestKind.CheckReader;

    public static HistoryMark Read(RoomReply reply) => JsonSerializer.Deserialize<HistoryMark>(reply.Json, RoomRelations.Format);

    public override bool TryAnswer(RoomDispatcher room, RoomRequest request) => false;

    public override ValueTask<RoomReply> RunAsync(RoomTurn turn, CancellationToken cancel) => new(
        new RoomReply(turn.Request!.Id, RoomStatus.Done, JsonSerializer.SerializeToUtf8Bytes(HistoryMark.Of(turn.Record.History), RoomRelations.Format)));

    protected override WireBody Encode() => new(Kind, "", []);
}

/// <summary>Has the room delivered to its projections again, unless it holds a marker. The reply is 1 if it does, and otherwise 0.</summary>
/// <param name="token">The marker.</param>
internal sealed class ProjectRequest(long token) : RecordRequest
{
    public override RequestKind Kind => RequestKind.Project;

    public override bool IsRepeatable => true;

    public override bool GoesAhead(RoomInstance room) => room.Problem is null;

    protected override void Answer(RoomDispatcher room, RoomRequest request)
    {
        if (room.Instance.Projected is not { } projected)
        {
            room.Refuse(request, RoomStatus.Unknown, "The room's worker has no projection for it. Call AddRoomProjection on every worker.");
            return;
        }

        // The write proves that this is the current instance, and has a marker of its own. The other one may be removed afterwards.
        var holds = projected.Holds(token);
        if (!holds)
        {
            projected.DeliverAgain(token);
            room.Outbox.RequestWrite();
        }

        room.Outbox.Hold(new HeldReply(request, RoomReply.WithNumber(request, holds ? 1 : 0) with { IsRecorded = true }));
    }

    protected override WireBody Encode() => WireBody.OfJson(Kind, token);
}

/// <summary>A request that a room refuses as soon as it arrives.</summary>
internal abstract class RefusedRequest : RecordRequest
{
    public sealed override bool IsKnownTo(RoomType type) => false;

    protected sealed override void Answer(RoomDispatcher room, RoomRequest request) => throw new UnreachableException($"The mailbox has admitted {Name}.");
}

/// <summary>A request of a kind that a later version has added.</summary>
internal sealed class UnknownRequest(WireBody wire) : RefusedRequest
{
    public override RequestKind Kind => wire.Kind;

    protected override WireBody Encode() => wire;
}

/// <summary>A request of a known kind that has arrived incomplete or malformed.</summary>
internal sealed class UnusableRequest(WireBody wire, RoomStatus status, string problem) : RecordRequest
{
    public override RequestKind Kind => wire.Kind;

    protected override void Answer(RoomDispatcher room, RoomRequest request) => room.Refuse(request, status, problem);

    protected override WireBody Encode() => wire;
}
