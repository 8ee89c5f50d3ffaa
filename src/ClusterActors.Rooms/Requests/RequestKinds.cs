using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.Json;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Requests;

/// <summary>Names a <see cref="RequestBody"/> on the wire. A worker refuses the kinds that were added after its version.</summary>
internal enum RequestKind : byte
{
    Call = 0,
    Delete = 1,
    Wake = 2,
    KeepAlive = 3,
    OneWay = 4,
    EndOfStream = 5,
    Subscribe = 6,
    Unsubscribe = 7,
    Start = 8,
    Resolve = 9,
    Watch = 10,
    BeginJob = 11,
    EndJob = 12,
    JobCall = 13,
    Resume = 14,
    Attempt = 15,
    JobGivenUp = 16,
    Decide = 17,
    Enveloped = 30,
    UserDelete = 31,
    CheckReader = 32,
    Project = 35,
    CallExisting = 36,
}

/// <summary>Reads the wire format of all requests to rooms.</summary>
/// <remarks>
/// To add a kind, give it a number, a case in <see cref="Read"/> and a class in this file, and an answer in <see cref="Dispatch.RequestAnswers"/>. The compiler
/// reports a number without a case and a class without a wire format. An architecture test reports a class without an answer.
/// </remarks>
internal static class RequestKinds
{
    public static RequestBody Decode(WireBody wire)
    {
        try
        {
            var body = Enum.IsDefined(wire.Kind) ? Read(wire) : new UnknownRequest(wire);
            return wire.Trailer is { } trailer ? body.In(Envelope.Read(trailer, isRequired: false)) : body;
        }
        catch (Exception failure) when (failure is JsonException or FormatException)
        {
            return new UnusableRequest(wire, $"The room's worker cannot read the request: {failure.Message}");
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
            RequestKind.Call => new CallRequest(call),
            RequestKind.CallExisting => new CallRequest(call) { MustExist = true },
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
    /// <summary>Finds the worker of a shard. It is a call that no room has, which every version refuses without running any code.</summary>
    public static CallRequest Probe { get; } = new(new SerializedCall("", []));

    public bool IsProbe => Name == Probe.Name;

    /// <summary>Whether a room that does not exist refuses it. On the wire, that is a kind of its own.</summary>
    public bool MustExist { get; init; }

    public override RequestKind Kind => MustExist ? RequestKind.CallExisting : RequestKind.Call;

    protected override WireBody Encode() => new(Kind, Call.Name, Call.Json);
}

/// <summary>Deletes the room after the calls that are queued.</summary>
/// <param name="sender">The attempt of the room's job that asks for it, unless that has ended; <see langword="null"/> for any other caller.</param>
internal sealed class DeleteRequest(JobAttempt? sender) : RequestBody
{
    public JobAttempt? Sender => sender;

    public bool IsFromJob => sender is not null;

    public override RequestKind Kind => RequestKind.Delete;

    protected override WireBody Encode() => new(Kind, "", [], sender?.Numbers ?? default);
}

/// <summary>Deletes the room for an operator, ahead of the running and the queued calls, and with its undelivered one-way calls.</summary>
internal sealed class ForcedDeleteRequest : RequestBody
{
    public override RequestKind Kind => RequestKind.Delete;

    protected override WireBody Encode() => WireBody.OfJson(Kind, true);
}

/// <summary>Runs the alarms that are due, and writes the record.</summary>
/// <param name="token">The entry of the alarm index that the room must not rely on afterwards, or <see cref="NoEntry"/>.</param>
internal sealed class WakeRequest(long token) : RequestBody
{
    public const long NoEntry = 0;

    public long Token => token;

    public override RequestKind Kind => RequestKind.Wake;

    public override bool IsRepeatable => true;

    protected override WireBody Encode() => new(Kind, "", Encoding.UTF8.GetBytes(token.ToString(CultureInfo.InvariantCulture)));
}

/// <summary>Starts an alarm scanner if it is not running. It has no reply, and no room accepts it.</summary>
internal sealed class KeepAliveRequest : RequestBody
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

    public override RoomRelations Change(RoomRelations relations) => relations.WithReceived(position);

    protected override WireBody Encode() => new(Kind, Call.Name, Call.Json, (position.Stream, position.Sequence));
}

/// <summary>Lets the room forget a stream of one-way calls.</summary>
internal sealed class EndOfStreamRequest(CallPosition last) : RequestBody
{
    public CallPosition Last => last;

    public override RequestKind Kind => RequestKind.EndOfStream;

    protected override WireBody Encode() => new(Kind, "", [], (last.Stream, last.Sequence));
}

/// <summary>Retries or drops one-way calls that are set aside. The reply is their number.</summary>
internal sealed class ResolveRequest(Resolution resolution) : RequestBody
{
    public Resolution Resolution => resolution;

    public override RequestKind Kind => RequestKind.Resolve;

    protected override WireBody Encode() => WireBody.OfJson(Kind, resolution);
}

/// <summary>Begins a subscription.</summary>
internal sealed class SubscribeRequest(Subscription subscription) : TurnRequest
{
    public Subscription Subscription => subscription;

    public override RequestKind Kind => RequestKind.Subscribe;

    public override bool GrowsRecord => true;

    public override RoomRelations Change(RoomRelations relations) => relations.With(subscription);

    protected override WireBody Encode() => WireBody.OfJson(Kind, subscription);
}

/// <summary>Ends a subscription.</summary>
internal sealed class UnsubscribeRequest(Subscription subscription) : TurnRequest
{
    public Subscription Subscription => subscription;

    public override RequestKind Kind => RequestKind.Unsubscribe;

    public override bool CanBeRefused => false;

    public override RoomRelations Change(RoomRelations relations) => relations.Without(subscription);

    protected override WireBody Encode() => WireBody.OfJson(Kind, subscription);
}

/// <summary>Starts the user's object for its subscribers.</summary>
internal sealed class StartRequest : RequestBody
{
    public override RequestKind Kind => RequestKind.Start;

    public override bool IsRepeatable => true;

    protected override WireBody Encode() => new(Kind, "", []);
}

/// <summary>Waits for changes of what a worker watches.</summary>
internal sealed class WatchRequest(WatchPoll poll) : RequestBody
{
    public WatchPoll Poll => poll;

    /// <summary>Receives what the room pushes while it holds the poll. It is called on any thread, and is not serialized.</summary>
    public Action<byte[]>? OnPush { get; init; }

    public override RequestKind Kind => RequestKind.Watch;

    public override bool IsRepeatable => true;

    protected override WireBody Encode() => WireBody.OfJson(Kind, poll);
}

/// <summary>Begins the next attempt of a job. The reply is its number.</summary>
/// <param name="run">The <see cref="Job.Run"/>.</param>
internal sealed class BeginJobRequest(long run) : RequestBody
{
    public long Run => run;

    public override RequestKind Kind => RequestKind.BeginJob;

    protected override WireBody Encode() => new(Kind, "", [], (run, 0));
}

/// <summary>Ends a job whose attempt has returned.</summary>
internal sealed class CompleteJobRequest(JobAttempt attempt) : RequestBody
{
    public JobAttempt Attempt => attempt;

    public override RequestKind Kind => RequestKind.EndJob;

    protected override WireBody Encode() => new(Kind, "", [], attempt.Numbers);
}

/// <summary>Ends an attempt that has thrown or timed out.</summary>
/// <param name="attempt">The attempt.</param>
/// <param name="error">Why it has failed. It is not empty.</param>
internal sealed class FailJobRequest(JobAttempt attempt, string error) : RequestBody
{
    public JobAttempt Attempt => attempt;

    public string Error => error;

    public override RequestKind Kind => RequestKind.EndJob;

    protected override WireBody Encode() => new(Kind, "", Encoding.UTF8.GetBytes(error), attempt.Numbers);
}

/// <summary>Runs the handler of a call that a job makes, unless its attempt has ended.</summary>
internal sealed class JobCallRequest(SerializedCall call, JobAttempt attempt) : HandlerRequest(call)
{
    public JobAttempt Attempt => attempt;

    public override RequestKind Kind => RequestKind.JobCall;

    protected override WireBody Encode() => new(Kind, Call.Name, Call.Json, attempt.Numbers);
}

/// <summary>Starts a room so that its jobs run. The reply is 1 if its record names a <see cref="IndexEntry.WorkMarker"/>, and otherwise 0.</summary>
/// <param name="token">That marker, or <see cref="WakeRequest.NoEntry"/>.</param>
internal sealed class ResumeRequest(long token) : RequestBody
{
    public long Token => token;

    public override RequestKind Kind => RequestKind.Resume;

    public override bool IsRepeatable => true;

    protected override WireBody Encode() => WireBody.OfJson(Kind, token);
}

/// <summary>Tells the room something about an attempt that <see cref="RequestKind.EndJob"/> cannot express.</summary>
internal sealed class AttemptRequest(AttemptReport report) : RequestBody
{
    public AttemptReport Report => report;

    public override RequestKind Kind => RequestKind.Attempt;

    protected override WireBody Encode() => WireBody.OfJson(Kind, report);
}

/// <summary>Tells the room's code that a job was given up, and sets the job aside in the same write.</summary>
/// <param name="run">The <see cref="Job.Run"/>.</param>
internal sealed class JobGivenUpRequest(long run) : TurnRequest
{
    public long Run => run;

    public override RequestKind Kind => RequestKind.JobGivenUp;

    public override bool CanBeRefused => false;

    protected override WireBody Encode() => WireBody.OfJson(Kind, run);
}

/// <summary>Cancels, retries or drops work for an operator. The reply is a <see cref="WorkResult"/>.</summary>
internal sealed class DecideRequest(WorkDecision decision) : RequestBody
{
    public WorkDecision Decision => decision;

    public override RequestKind Kind => RequestKind.Decide;

    protected override WireBody Encode() => WireBody.OfJson(Kind, decision);
}

/// <summary>Deletes a room for a user. It takes a turn, because the rules must allow it.</summary>
/// <param name="sender">The attempt of the room's job that asks for it; <see langword="null"/> for any other caller.</param>
internal sealed class UserDeleteRequest(JobAttempt? sender) : TurnRequest
{
    public JobAttempt? Sender => sender;

    public override RequestKind Kind => RequestKind.UserDelete;

    public override string Name => nameof(RequestKind.Delete);

    protected override WireBody Encode() => new(Kind, "", [], sender?.Numbers ?? default);
}

/// <summary>Asks the rules whether a user may read. The reply is the <see cref="HistoryExtent"/> at that time.</summary>
internal sealed class CheckReaderRequest : TurnRequest
{
    public override RequestKind Kind => RequestKind.CheckReader;

    public static RoomReply Reply(RoomRequest request, HistoryExtent extent) =>
        new(request.Id, RoomStatus.Done, JsonSerializer.SerializeToUtf8Bytes(extent, RoomRelations.Format));

    public static HistoryExtent Read(RoomReply reply) => JsonSerializer.Deserialize<HistoryExtent>(reply.Json, RoomRelations.Format);

    protected override WireBody Encode() => new(Kind, "", []);
}

/// <summary>Has the room delivered to its projections again, unless it holds a marker. The reply is 1 if it does, and otherwise 0.</summary>
/// <param name="token">The marker.</param>
internal sealed class ProjectRequest(long token) : RequestBody
{
    public long Token => token;

    public override RequestKind Kind => RequestKind.Project;

    public override bool IsRepeatable => true;

    protected override WireBody Encode() => WireBody.OfJson(Kind, token);
}

/// <summary>A request of a kind that a later version has added.</summary>
internal sealed class UnknownRequest(WireBody wire) : RequestBody
{
    public override RequestKind Kind => wire.Kind;

    protected override WireBody Encode() => wire;
}

/// <summary>A request of a known kind that has arrived incomplete or malformed.</summary>
internal sealed class UnusableRequest(WireBody wire, string problem) : RequestBody
{
    public string Problem => problem;

    public override RequestKind Kind => wire.Kind;

    protected override WireBody Encode() => wire;
}
