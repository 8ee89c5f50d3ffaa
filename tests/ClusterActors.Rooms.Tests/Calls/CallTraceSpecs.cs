using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>Takes one call at a time through random replies and events, and compares its attempts and its outcome with a recording.</summary>
[SuppressMessage("Design", "CA1001", Justification = "xUnit calls DisposeAsync.")]
public sealed class CallTraceSpecs : IRoomRouter, INestedCall, IAsyncLifetime
{
    private const int Step = 50;

    private static readonly SerializedCall Add = new("add", []);
    private static readonly RoomReply Done = new(default, RoomStatus.Done, "7"u8.ToArray());

    private static readonly (string Name, RequestBody Body)[] Kinds =
    [
        ("call", new CallRequest(Add)),
        ("query", new CallRequest(Add)),
        ("call of a user", new CallRequest(Add).In(Envelope.ForRules(Caller.Server))),
        ("one-way call", new OneWayRequest(Add, new CallPosition(1, 1))),
        ("poll", new WatchRequest(new WatchPoll(1, 1, [], []))),
        ("wake", new WakeRequest(1)),
    ];

    // These can leave a call in flight, so they are chosen more often.
    private static readonly (string Name, RoomReply Reply)[] Interim =
    [
        ("Retry", RoomReply.Of(default(RoomCallId), RoomStatus.Retry, "it is moving")),
        ("Interrupted", RoomReply.Of(default(RoomCallId), RoomStatus.Interrupted, "It has stopped.")),
        ("InProgress", RoomReply.Of(default(RoomCallId), RoomStatus.InProgress, null)),
        ("Done", Done),
        ("Forgotten", RoomReply.Of(default(RoomCallId), RoomStatus.Forgotten, "It is forgotten.")),
        ("no memory", RoomReply.Of(default(RoomCallId), RoomStatus.Overloaded, "No memory.") with { ErrorType = RoomReply.MemoryType }),
    ];

    private static readonly (string Name, RoomReply Reply)[] Others =
    [
        ("Retry with effects", Interim[0].Reply with { MayHaveEffects = true }),
        ("recorded Done", Done with { IsRecorded = true }),
        ("recorded read", Done with { IsRecorded = true, HasOnlyRead = true }),
        ("unreadable Done", Done with { Json = "{"u8.ToArray(), IsRecorded = true }),
        ("mark", Failed(RoomReply.MarkType) with { IsRecorded = true }),
        ("Failed", Failed("System.Exception")),
        ("recorded Failed with effects", Failed("System.Exception") with { IsRecorded = true, MayHaveEffects = true }),
        ("refusal", Failed($"{RoomReply.RefusalType}sold-out")),
        ("denial", Failed($"{RoomReply.RefusalType}forbidden") with { IsDenial = true }),
        ("cycle", Failed(RoomReply.CycleType)),
        .. new[] { RoomStatus.Overloaded, RoomStatus.Unknown, RoomStatus.Unreadable, RoomStatus.TooLarge, RoomStatus.Refused }
            .Select(status => ($"{status}", RoomReply.Of(default(RoomCallId), status, null))),
    ];

    private readonly FakeTimeProvider _time = new(TimeProvider.System.GetUtcNow());
    private readonly StringBuilder _trace = new();
    private readonly RoomHarness _worker;
    private RoomRequest? _attempt;
    private ReplyRoute _route = new();
    private long _start;
    private long _lostUntil;

    public CallTraceSpecs() =>
        _worker = new RoomHarness(route: _ => this, services: services => new Script().AddTo(services.AddSingleton(new RoomClock(_time))));

    private RoomCaller Calls => _worker.Runtime.Caller;

    private bool IsInFlight => _attempt is { ReplyTo: PendingCall call } && Calls.ListInFlight().Contains(call);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _worker.DisposeAsync();

    bool IRoomRouter.MayHaveLost(RoomKey room, long sentAt) => sentAt <= _lostUntil;

    void IRoomRouter.Send(RoomRequest request)
    {
        var isRestart = _attempt is not null && request.Id != _attempt.Id;
        Note($"-> {(isRestart ? "starts anew" : request.IsResend ? "resends" : "sends")}{(request.CanRestart ? ", and takes a mark" : "")}");
        _attempt = request;
    }

    void INestedCall.End(RoomReply? reply, bool mayHaveEffects)
    {
        if (reply is { HasOnlyRead: true })
            Note("-> has only read");
        if (!mayHaveEffects)
            Note("-> has no effect");
    }

    [Fact]
    public async Task Some_scripts_give_the_recorded_attempts_and_outcomes() =>
        Recording.Compare("tests/ClusterActors.Rooms.Tests/Calls/call-traces.txt", await RunAsync(scripts: 48));

    /// <remarks>To see a difference, raise the number of scripts in the other test before your change.</remarks>
    [Fact]
    [Trait("Category", "Slow")]
    public async Task Many_scripts_give_the_recorded_hash() => Recording.Compare(
        "tests/ClusterActors.Rooms.Tests/Calls/call-traces.sha256", Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(await RunAsync(3000)))));

    private static RoomReply Failed(string type) => RoomReply.Of(default(RoomCallId), RoomStatus.Failed, "No") with { ErrorType = type };

    private async Task<string> RunAsync(int scripts)
    {
        for (var seed = 0; seed < scripts; seed++)
        {
            var (random, (kind, body), clock) = (new Random(seed), Kinds[seed % Kinds.Length], _worker.Runtime.Clock);
            var timeout = random.Next(2) == 0 ? 3000 : 30_000;
            using var cancel = new CancellationTokenSource();
            _trace.Append(CultureInfo.InvariantCulture, $"script {seed}: a {kind} with {timeout} ms\n");
            (_attempt, _start, _lostUntil) = (null, clock.Uptime, 0);
            var call = Calls.Start<int>(new(RoomHarness.Key, body, clock.Now, clock.Now + timeout) { IsQuery = kind == "query", Outer = this }, cancel.Token);
            for (var events = 0; events < 16 && IsInFlight; events++)
                Happen(random, cancel);
            Calls.ListInFlight().SingleOrDefault()?.Fail(RoomError.Unavailable, "The script has ended");
            Note($"=> {await OutcomeOfAsync(call)}");

            // The next script begins without a sweep that is due.
            _time.Advance(TimeSpan.FromSeconds(2));
        }

        return _trace.ToString();
    }

    private static async Task<string> OutcomeOfAsync(Task<int> call)
    {
        try
        {
            return $"returns {await call.WaitAsync(Eventually.Limit)}";
        }
        catch (OperationCanceledException)
        {
            return "is cancelled";
        }
        catch (RoomException failure)
        {
            // The parser's own words depend on the runtime.
            var message = failure.Message.Split("cannot be read:")[0];
            string?[] facts = [failure.Code, failure.IsDenial ? "denial" : null, failure.MayHaveHappened ? "may have happened" : null,
                failure.HasNestedEffects ? "nested effects" : null, failure.ExceptionType?.Split('.')[^1]];
            return $"{failure.Error} [{string.Join(", ", facts.OfType<string>())}] {message}".TrimEnd();
        }
    }

    private void Happen(Random random, CancellationTokenSource cancel)
    {
        switch (random.Next(100))
        {
            case < 36:
                for (var steps = random.GetItems([1, 2, 10, 40, 120, 240], 1)[0]; steps > 0; steps--)
                    _time.Advance(TimeSpan.FromMilliseconds(Step));
                break;
            case < 50:
                Note("evidence of a loss");
                _lostUntil = _worker.Runtime.Clock.Uptime + 2000;
                break;
            case < 54:
                Note("a worker is lost");
                Calls.ResendAll();
                break;
            case < 59:
                Note("its reply is announced");
                Calls.NoteAnnounced(_attempt!.Id, _route);
                break;
            case < 63:
                Note("the announced replies may be lost");
                (_route.IsBroken, _route) = (true, new ReplyRoute());
                break;
            case < 64:
                Note("its caller cancels");
                cancel.Cancel();
                break;
            case var chance:
                var (name, reply) = random.GetItems(chance < 90 ? Interim : Others, 1)[0];
                Note($"<- {name}");
                Calls.OnReply(reply with { Id = _attempt!.Id });
                break;
        }
    }

    private void Note(string line) => _trace.Append(CultureInfo.InvariantCulture, $"{_worker.Runtime.Clock.Uptime - _start,7} {line}\n");
}
