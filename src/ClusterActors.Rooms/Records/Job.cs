using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Records;

/// <summary>Where a job is in its life.</summary>
internal enum JobPhase
{
    /// <summary>Its next attempt can begin.</summary>
    Waiting,

    /// <summary>An attempt has begun. If a room loads a job in this phase, the attempt's process has ended.</summary>
    Running,

    /// <summary>Its room has moved, and the cancelled attempt has not ended yet. It waits for that until <see cref="Job.RetryAt"/>.</summary>
    Leaving,

    /// <summary>An attempt has failed or crashed. It waits until <see cref="Job.RetryAt"/>.</summary>
    Pausing,

    /// <summary>It does not run again by itself, and the room's code has yet to learn that.</summary>
    GivenUp,

    /// <summary>It waits for an operator, and no longer occupies its name.</summary>
    SetAside,
}

/// <summary>A job that has not ended, with the steps of its life. Times are Unix milliseconds.</summary>
/// <remarks>
/// The names of all members are part of the stored format.
/// A job that version 0.9 has stored has only the members up to <see cref="TraceParent"/>. The last two phases are stored as a
/// <see cref="RetryAt"/> that never arrives.
/// </remarks>
/// <param name="Type">The name of its input's type.</param>
/// <param name="Input">The input as JSON.</param>
/// <param name="Run">A positive random number, which tells it from other jobs of the same name.</param>
internal sealed record Job(string Type, [property: JsonConverter(typeof(RawJson))] byte[] Input, long Run)
{
    /// <summary>The code with which a room refuses an attempt that is no longer current.</summary>
    public const string EndedCode = "job-ended";

    /// <summary>After this many crashes in a row, a job is given up. Its last two attempts run without any other suspect.</summary>
    public const int MaxCrashes = 6;

    private const long SetAsideTime = RoomRecord.Never;
    private const long GivenUpTime = RoomRecord.Never - 1;
    private const int MaxProblemLength = 300;
    private const long MinProbation = 5000;
    private const long MaxProbation = 30 * TimeSpan.MillisecondsPerMinute;

    public static ImmutableDictionary<string, Job> None { get; } = ImmutableDictionary.Create<string, Job>(StringComparer.Ordinal);

    /// <summary>The last attempt that has begun. It is durable before that attempt runs.</summary>
    public int Attempt { get; init; }

    /// <summary>How many attempts have thrown or timed out. Moves and crashes do not count.</summary>
    public int Failures { get; init; }

    /// <summary>The earliest time for the next attempt; 0 for any.</summary>
    public long RetryAt { get; init; }

    /// <summary>Why the last attempt that has failed did so.</summary>
    public string? Problem { get; init; }

    /// <summary>The W3C <c>traceparent</c> of the call that has started it.</summary>
    public string? TraceParent { get; init; }

    /// <summary>The <see cref="TraceOrigin.Hops"/> of that call.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int TraceHops { get; init; }

    [JsonIgnore]
    public TraceOrigin? Trace => TraceParent is null ? null : new TraceOrigin(TraceParent, TraceHops);

    /// <summary>When the room has started it; 0 if that is not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long StartedAt { get; init; }

    /// <summary>When the attempt began that has not ended; 0 if there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long BeganAt { get; init; }

    /// <summary>When the first of its <see cref="Failures"/> happened.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long FailingSince { get; init; }

    /// <summary>How many attempts in a row were running when their process ended. While there are any, the job is a suspect.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Crashes { get; init; }

    /// <summary>The last of those attempts.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int CrashedAttempt { get; init; }

    /// <summary>How many milliseconds an attempt of a suspect must run to be cleared. That is longer than the crashed attempt can have run.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Probation { get; init; }

    /// <summary>The <see cref="Problem"/> of a job that was given up in full, for the room's code. It is not stored.</summary>
    [JsonIgnore]
    public string? FullProblem { get; init; }

    /// <summary>The last error for an operator. A suspicion is not stored as the <see cref="Problem"/>, so a job that is cleared does not keep it.</summary>
    [JsonIgnore]
    public string? LastError => Crashes > 1 && !IsGivenUp ? CrashProblem : Problem;

    /// <summary>Identifies the job for an operator.</summary>
    [JsonIgnore]
    public string Key => Run.ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>Whether it is <see cref="JobPhase.GivenUp"/> or <see cref="JobPhase.SetAside"/>.</summary>
    [JsonIgnore]
    public bool IsGivenUp => RetryAt is GivenUpTime or SetAsideTime;

    [JsonIgnore]
    public bool IsSetAside => RetryAt == SetAsideTime;

    /// <summary>How many suspects may run on a worker while this one does, itself included. The fewer, the surer the blame for the next crash.</summary>
    [JsonIgnore]
    public int MaxCompany => (MaxCrashes - Crashes) switch
    {
        <= 2 => 1,
        3 => 8,
        _ => int.MaxValue,
    };

    /// <summary>About how many bytes it takes in the record, also after a failure.</summary>
    [JsonIgnore]
    public int Bytes => 600 + Input.Length + (6 * MaxProblemLength);

    private string CrashProblem => $"Its process has ended during each of its last {Crashes} attempts.";

    public JobPhase PhaseAt(long now) => RetryAt switch
    {
        SetAsideTime => JobPhase.SetAside,
        GivenUpTime => JobPhase.GivenUp,
        0 => BeganAt == 0 ? JobPhase.Waiting : JobPhase.Running,
        _ when RetryAt <= now => JobPhase.Waiting,
        _ => BeganAt == 0 ? JobPhase.Pausing : JobPhase.Leaving,
    };

    /// <summary>Whether an attempt may still call the room and report its outcome.</summary>
    /// <remarks>An attempt that version 0.9 has begun has no <see cref="BeganAt"/>.</remarks>
    public bool IsCurrent(long attempt) => attempt == Attempt && (BeganAt != 0 || RetryAt == 0);

    /// <summary>Returns when the alarm index must wake the room for this job; <see cref="long.MaxValue"/> unless it waits for a retry.</summary>
    /// <remarks>After a crash, the room's <see cref="IndexEntry.WorkMarker"/> has it woken.</remarks>
    public long NextWake(long now) => PhaseAt(now) is JobPhase.Pausing or JobPhase.Leaving ? RetryAt : long.MaxValue;

    /// <summary>Begins the next attempt.</summary>
    public Job Begun(long now) => this with { Attempt = Attempt + 1, RetryAt = 0, BeganAt = Math.Max(now, 1) };

    /// <summary>Ends the current attempt, which has thrown or timed out. Its process has survived it, so the job is no suspect.</summary>
    public Job Failed(long now, string problem, JobPolicy policy, bool isPermanent)
    {
        var failed = Cleared() with { Failures = Failures + 1, FailingSince = FailingSince == 0 ? now : FailingSince };
        return isPermanent || failed.Failures >= policy.MaxFailures || now - failed.FailingSince >= policy.RetryFor
            ? failed.GivenUp(problem)
            : failed with { BeganAt = 0, RetryAt = now + policy.DelayAfter(failed.Failures), Problem = Shortened(problem) };
    }

    /// <summary>Ends the running attempt, whose process has ended. The first crash is most likely not the job's fault, and has no pause.</summary>
    public Job Crashed(long now)
    {
        var crashed = this with
        {
            Crashes = Crashes + 1,
            CrashedAttempt = Attempt,
            Probation = Math.Clamp((now - BeganAt) * 3 / 2, MinProbation, MaxProbation),
            BeganAt = 0,
        };
        return crashed.Crashes switch
        {
            1 => crashed with { RetryAt = now },
            < MaxCrashes => crashed with { RetryAt = now + RoomRecord.RetryDelay(crashed.Crashes - 2) },
            _ => crashed.GivenUp(crashed.CrashProblem),
        };
    }

    /// <summary>Makes the next attempt wait for the running one, which was cancelled, but no longer than until a time.</summary>
    public Job Leaving(long until) => this with { RetryAt = until };

    /// <summary>Notes that an attempt has ended because it was cancelled. If it was taken for a crash, that is corrected.</summary>
    public Job Released(long now, long attempt)
    {
        if (IsGivenUp)
            return this;
        if (attempt == Attempt && BeganAt != 0)
            return this with { BeganAt = 0, RetryAt = now };
        return attempt == CrashedAttempt && Crashes > 0
            ? this with { Crashes = Crashes - 1, CrashedAttempt = 0, RetryAt = attempt == Attempt ? now : RetryAt }
            : this;
    }

    /// <summary>Ends the suspicion that the job kills its process.</summary>
    public Job Cleared() => this with { Crashes = 0, CrashedAttempt = 0, Probation = 0 };

    public Job GivenUp(string problem) => this with { BeganAt = 0, RetryAt = GivenUpTime, Problem = Shortened(problem), FullProblem = problem };

    public Job SetAside() => this with { RetryAt = SetAsideTime, FullProblem = null };

    /// <summary>Lets the next attempt begin now. A job that was given up gets all its retries again, but only one more crash.</summary>
    public Job Retried(long now) => IsGivenUp
        ? this with { RetryAt = now, Failures = 0, FailingSince = 0, Crashes = Math.Min(Crashes, MaxCrashes - 1), FullProblem = null }
        : this with { RetryAt = now };

    private static string Shortened(string problem) => string.Concat(problem.EnumerateRunes().Take(MaxProblemLength));
}
