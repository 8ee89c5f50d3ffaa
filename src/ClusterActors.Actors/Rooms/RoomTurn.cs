using System.Collections.Immutable;
using System.Diagnostics;
using System.Text.Json;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Rooms.Storage;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol;
using ClusterActors.Rooms;

namespace ClusterActors.Actors.Rooms;

/// <summary>What a turn runs.</summary>
internal enum TurnKind
{
    Start,
    Call,
    Alarm,
    Timer,
}

/// <summary>An in-memory timer. Times are milliseconds, and a period of 0 means one tick.</summary>
internal readonly record struct RoomTimer(long Due, long Period);

/// <summary>A message for a room's subscribers.</summary>
internal readonly record struct Publication(MessageKind Kind, byte[] Payload);

/// <summary>
/// One run of a room's code. It collects what that code changes. The room's actor applies the changes when the run has
/// completed, or drops them if it has thrown. The turn is also the message that tells the actor of the completion.
/// </summary>
internal sealed class RoomTurn(RoomRuntime runtime, RoomKey key, TurnKind kind, string name)
    : IRoomAlarms, IRoomTimers, INoSerializationVerificationNeeded, IDeadLetterSuppression
{
    private const int MaxNameLength = 64;
    private const int MaxNames = 100;

    private static readonly AsyncLocal<RoomTurn?> Running = new();
    private static readonly long MaxTime = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    private volatile bool _isOver;

    /// <summary>The turn that the calling code belongs to.</summary>
    public static RoomTurn? Current => Running.Value;

    public RoomKey Key => key;

    public TurnKind Kind => kind;

    /// <summary>The name of the call, alarm or timer.</summary>
    public string Name => name;

    /// <summary>The request of a call.</summary>
    public RoomRequest? Request { get; init; }

    /// <summary>The rooms that wait for this turn.</summary>
    public RoomKey[] Callers { get; init; } = [];

    /// <summary>When the turn is cancelled, in Unix milliseconds of real time.</summary>
    public long Deadline { get; init; }

    /// <summary>Completes when the changes of all earlier turns are durable. It is cancelled if they are not.</summary>
    public Task EarlierSaves { get; init; } = Task.CompletedTask;

    /// <summary>The <see cref="Stopwatch"/> timestamp of the start.</summary>
    public long Started { get; } = Stopwatch.GetTimestamp();

    public Room? Room { get; set; }

    public required ImmutableDictionary<string, Alarm> Alarms { get; set; }

    public required ImmutableDictionary<string, RoomTimer> Timers { get; set; }

    public bool Saves { get; set; }

    public bool Deletes { get; set; }

    public List<Publication>? Publications { get; private set; }

    /// <summary>The reply as JSON.</summary>
    public byte[] Result { get; private set; } = [];

    /// <summary>The saved state as JSON; <see langword="null"/> if the turn has not saved.</summary>
    public byte[]? State { get; private set; }

    public Exception? Failure { get; private set; }

    /// <summary>The span of the call, if anything listens.</summary>
    public Activity? Activity { get; private set; }

    public bool IsOver => _isOver;

    public DateTimeOffset Now => runtime.Node.Clock.GetUtcNow();

    /// <summary>Runs the room's code. It never throws.</summary>
    /// <remarks>As an async method, it also keeps the <see cref="AsyncLocal{T}"/> values of that code off the actor's thread.</remarks>
    public async ValueTask RunAsync(RoomInstance instance, CancellationToken cancel)
    {
        Running.Value = this;
        using var activity = Request is null ? null : RoomMonitor.StartActivity(Request);
        Activity = activity;
        try
        {
            if (kind == TurnKind.Call)
                Result = await instance.Type.MethodsByName[name].InvokeAsync(Room!, Request!.Json, cancel).ConfigureAwait(false);
            else if (kind == TurnKind.Start)
                await instance.CreateRoom(this).RunStartAsync(cancel).ConfigureAwait(false);
            else if (kind == TurnKind.Alarm)
                await Room!.RunAlarmAsync(name, cancel).ConfigureAwait(false);
            else
                await Room!.RunTimerAsync(name, cancel).ConfigureAwait(false);
            if (Saves && !Deletes)
                State = instance.Type.WriteState(Room!.BoxedState);
            CheckSizes();
        }
        catch (Exception failure)
        {
            Failure = failure;
            activity?.SetStatus(ActivityStatusCode.Error, failure.Message);
        }

        _isOver = true;
    }

    public void PublishJson<T>(T value) => Publish(MessageKind.Text, JsonSerializer.SerializeToUtf8Bytes(value, runtime.Options.Json));

    public void Publish(MessageKind messageKind, byte[] payload)
    {
        if (payload.Length > runtime.Node.Audience.MaxBytes)
            throw new ArgumentException($"The message has {payload.Length} bytes; the limit is {runtime.Node.Audience.MaxBytes} (connection.maxMessageBytes less the header).");
        (Publications ??= []).Add(new Publication(messageKind, payload));
    }

    void IRoomAlarms.Set(string name, TimeSpan delay) => SetAlarm(name, After(delay));

    void IRoomAlarms.Set(string name, DateTimeOffset due) => SetAlarm(name, RoundUp(due.UtcTicks));

    bool IRoomAlarms.Cancel(string name)
    {
        CheckRunning();
        return Alarms != (Alarms = Alarms.Remove(name));
    }

    DateTimeOffset? IRoomAlarms.Get(string name) => Alarms.TryGetValue(name, out var alarm) ? DateTimeOffset.FromUnixTimeMilliseconds(alarm.Due) : null;

    void IRoomTimers.Start(string name, TimeSpan delay, TimeSpan? period)
    {
        if (period < TimeSpan.FromMilliseconds(1))
            throw new ArgumentOutOfRangeException(nameof(period), period, "The period must be at least 1 ms, or null for one tick.");
        Timers = With(Timers, "timers", name, new RoomTimer(After(delay), (long)(period?.TotalMilliseconds ?? 0)));
    }

    bool IRoomTimers.Stop(string name)
    {
        CheckRunning();
        return Timers != (Timers = Timers.Remove(name));
    }

    /// <summary>Converts ticks to Unix milliseconds. It rounds up, so that nothing fires early.</summary>
    private static long RoundUp(long ticks) =>
        Math.Clamp((ticks - DateTime.UnixEpoch.Ticks + TimeSpan.TicksPerMillisecond - 1) / TimeSpan.TicksPerMillisecond, 0, MaxTime);

    private long After(TimeSpan delay) => delay == Timeout.InfiniteTimeSpan
        ? throw new ArgumentOutOfRangeException(nameof(delay), "The delay must not be infinite. Cancel the alarm or stop the timer instead.")
        : RoundUp(Now.UtcTicks + Math.Clamp(delay.Ticks, 0, DateTime.MaxValue.Ticks));

    private void SetAlarm(string alarm, long due) => Alarms = With(Alarms, "alarms", alarm, new Alarm(due));

    private ImmutableDictionary<string, T> With<T>(ImmutableDictionary<string, T> items, string plural, string name, T item)
    {
        CheckRunning();
        ArgumentNullException.ThrowIfNull(name);
        if (name.Length > MaxNameLength || !RoomRef.IsId(name))
            throw new ArgumentException($"The name {Wording.Quote(name)} must have 1-{MaxNameLength} characters, and no control characters.", nameof(name));
        return items.Count < MaxNames || items.ContainsKey(name)
            ? items.SetItem(name, item)
            : throw new InvalidOperationException($"A room can have {MaxNames} {plural}. Keep further times in the state, and use one for the earliest.");
    }

    private void CheckRunning()
    {
        if (_isOver)
            throw new InvalidOperationException("The call in which Alarms or Timers was read has completed. Do not keep them in a field.");
    }

    private void CheckSizes()
    {
        var options = runtime.Options;
        if (State?.Length > options.MaxStateBytes)
            throw new SizeLimitException($"The state has {State.Length} bytes; RoomOptions.MaxStateBytes is {options.MaxStateBytes}.");
        if (Result.Length > options.MaxCallBytes)
            throw new SizeLimitException($"The reply has {Result.Length} bytes; RoomOptions.MaxCallBytes is {options.MaxCallBytes}.");
    }
}

/// <summary>Fails a turn whose state or reply is too large.</summary>
internal sealed class SizeLimitException(string message) : Exception(message);
