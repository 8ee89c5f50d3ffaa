using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Records;

/// <summary>An alarm.</summary>
/// <param name="Due">When it fires, in Unix milliseconds.</param>
/// <param name="Failures">How often its handler has thrown in a row.</param>
/// <param name="Trace">The turn that has set it, if that was traced.</param>
internal readonly record struct Alarm(long Due, int Failures = 0, TraceOrigin? Trace = null)
{
    /// <summary>For how many milliseconds the calls of an unfinished alarm are remembered. The journal of a one-way call lasts as long.</summary>
    public const long KeyLifetime = TimeSpan.MillisecondsPerDay;

    /// <summary>Why an alarm is set aside after its <see cref="SafeUntil"/>.</summary>
    public const string RepeatProblem = "Its calls to other rooms may have taken effect, and would do so again if you retry it. "
        + "Either its retry has made different calls, or it has not completed within a day.";

    /// <summary>How long before the end of its journal a retry must begin. It covers the longest call twice, and clocks that differ.</summary>
    public const long KeyMargin = TimeSpan.MillisecondsPerHour / 2;

    private const int MaxCountedFailures = 16;

    /// <summary>An alarm that waits for an operator.</summary>
    public static Alarm SetAside => new(RoomRecord.Never, Failures: 1);

    /// <summary>Stays the same through its attempts, whose nested calls derive their keys from it (R9).</summary>
    /// <remarks>It is random. Version 0.16 drops it, so the default is the time that the alarm has in the store.</remarks>
    public long Id { get; init; } = Due;

    /// <summary>Until when a retry repeats no effect of an earlier attempt in other rooms; 0 if there is none. Version 0.16 drops it.</summary>
    public long SafeUntil { get; init; }

    public bool IsSetAside => Due == RoomRecord.Never && Failures > 0;

    /// <summary>Whether an attempt would have the <see cref="RepeatProblem"/>.</summary>
    public bool WouldRepeat(long now) => SafeUntil != 0 && now > SafeUntil;

    /// <summary>Returns the next attempt after its handler has thrown. The attempts have no end, so the late ones only link to the trace.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="hasDiverged">Whether it has made another call than an earlier attempt. Further ones would fail until the keys expire.</param>
    public Alarm AfterFailure(long now, bool hasDiverged) => this with
    {
        Due = now + RoomRecord.RetryDelay(Failures),
        Failures = Math.Min(Failures, MaxCountedFailures) + 1,
        Trace = Failures < MaxCountedFailures ? Trace : Trace?.AsLink(),
        SafeUntil = hasDiverged ? now : SafeUntil,
    };

    /// <summary>Returns the alarm for an operator's retry. That confirms a <see cref="RepeatProblem"/>, so its nested calls then get new keys.</summary>
    public Alarm Retried(long now) => WouldRepeat(now) ? new(now) { Id = Random.Shared.NextInt64() } : new(now) { Id = Id, SafeUntil = SafeUntil };
}
