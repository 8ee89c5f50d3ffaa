using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Requests;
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

    /// <summary>Returns the job that a request is about, with its name; the default if it has ended.</summary>
    public static KeyValuePair<string, Job?> Find(ImmutableDictionary<string, Job> jobs, RoomRequest request) =>
        jobs.FirstOrDefault(job => job.Value.Run == request.Attempt.Run)!;

    /// <summary>Decides about a request of a job's attempt.</summary>
    /// <returns>The jobs afterwards, and the reply. Without a reply, the request goes on to the room's code.</returns>
    public static (ImmutableDictionary<string, Job> Jobs, RoomReply? Reply) Decide(
        ImmutableDictionary<string, Job> jobs, RoomRequest request, long now, int maxFailures)
    {
        if (request.Attempt == default)
            return (jobs, RoomReply.Of(request, RoomStatus.Retry, "A worker of version 0.8 has forwarded the request, and has dropped its attempt."));
        var (name, job) = Find(jobs, request);
        if (job is null || (request.Kind != RoomRequestKind.BeginJob && (job.Attempt != request.Attempt.Number || job.RetryAt != 0)))
        {
            var reason = job is null ? "The job has ended or was stopped." : $"Attempt {request.Attempt.Number} of the job {name} has ended.";
            return (jobs, RoomReply.Of(request, RoomStatus.Failed, reason) with { ErrorType = RoomReply.RefusalType + EndedCode });
        }

        var done = RoomReply.Of(request, RoomStatus.Done);
        return request.Kind switch
        {
            RoomRequestKind.BeginJob => (
                jobs.SetItem(name, job with { Attempt = job.Attempt + 1, RetryAt = 0 }),
                done with { Json = JsonSerializer.SerializeToUtf8Bytes(job.Attempt + 1) }),
            RoomRequestKind.EndJob when request.Json.Length == 0 => (jobs.Remove(name), done),
            RoomRequestKind.EndJob when job.Failures + 1 < maxFailures => (jobs.SetItem(name, job.AfterFailure(now, request.Json)), done),
            _ => (jobs, null),
        };
    }

    /// <summary>Returns when the room must be woken: for the next attempt, or to start the job again if its worker has died.</summary>
    public long NextWake(long now) => RetryAt > now ? RetryAt : now + RoomRecord.OneWayRetryDelay;

    private Job AfterFailure(long now, byte[] problem) => this with
    {
        Failures = Failures + 1,
        RetryAt = now + RoomRecord.RetryDelay(Failures),
        Problem = string.Concat(Encoding.UTF8.GetString(problem).EnumerateRunes().Take(MaxProblemLength)),
    };
}
