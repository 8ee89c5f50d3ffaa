using System.Collections.Immutable;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Jobs;

/// <summary>A job that has not ended. The names of all members are part of the stored format.</summary>
/// <param name="Type">The name of its input's type.</param>
/// <param name="Input">The input as JSON.</param>
/// <param name="Run">A positive random number, which tells it from other jobs of the same name.</param>
internal sealed record Job(string Type, [property: JsonConverter(typeof(RawJson))] byte[] Input, long Run)
{
    /// <summary>The code with which a room refuses an attempt that is no longer current.</summary>
    public const string EndedCode = "job-ended";

    private const int MaxProblemLength = 300;

    public static ImmutableDictionary<string, Job> None { get; } = ImmutableDictionary.Create<string, Job>(StringComparer.Ordinal);

    /// <summary>The last attempt that has begun. It is durable before that attempt runs.</summary>
    public int Attempt { get; init; }

    /// <summary>How many attempts have thrown. Moves and crashes do not count.</summary>
    public int Failures { get; init; }

    /// <summary>When to begin the next attempt after a failure, in Unix milliseconds; otherwise 0.</summary>
    public long RetryAt { get; init; }

    /// <summary>Why the last attempt that has thrown did so.</summary>
    public string? Problem { get; init; }

    /// <summary>The W3C <c>traceparent</c> of the call that has started it.</summary>
    public string? TraceParent { get; init; }

    /// <summary>At most how many bytes it takes in the record, also after a failure.</summary>
    [JsonIgnore]
    public int Bytes => 600 + Input.Length + (6 * MaxProblemLength);

    /// <summary>Returns the job with a <see cref="Run"/>, and its name; the default if it has ended.</summary>
    public static KeyValuePair<string, Job?> Find(ImmutableDictionary<string, Job> jobs, long run) => jobs.FirstOrDefault(job => job.Value.Run == run)!;

    /// <summary>Returns when the room must be woken: for the next attempt, or to start the job again if its worker has died.</summary>
    public long NextWake(long now) => RetryAt > now ? RetryAt : now + RoomRecord.OneWayRetryDelay;

    /// <summary>Returns the job with the time of its next attempt.</summary>
    public Job AfterFailure(long now, string problem) => this with
    {
        Failures = Failures + 1,
        RetryAt = now + RoomRecord.RetryDelay(Failures),
        Problem = string.Concat(problem.EnumerateRunes().Take(MaxProblemLength)),
    };
}
