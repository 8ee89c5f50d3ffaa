using System.Collections.Immutable;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Turns;

namespace ClusterActors.Rooms.Jobs;

/// <summary>One attempt of a job.</summary>
/// <param name="Run">The <see cref="Job.Run"/>.</param>
/// <param name="Number">The <see cref="Job.Attempt"/>.</param>
internal readonly record struct JobAttempt(long Run, long Number)
{
    /// <summary>Its place in a <see cref="WireBody"/>.</summary>
    public (long, long) Numbers => (Run, Number);
}

/// <summary>Answers the requests of a job's attempts, in the room's actor.</summary>
internal static class JobAnswers
{
    private const string HasEnded = "The job has ended or was stopped.";

    public static void Begin(RoomDispatcher room, RoomRequest request, long run)
    {
        var jobs = room.Instance.Jobs;
        if (Job.Find(jobs, run) is (var name, { } job))
            Answer(room, request, RoomReply.WithNumber(request, job.Attempt + 1), jobs.SetItem(name, job with { Attempt = job.Attempt + 1, RetryAt = 0 }));
        else
            Refuse(room, request, HasEnded);
    }

    public static void Complete(RoomDispatcher room, RoomRequest request, JobAttempt attempt)
    {
        var jobs = room.Instance.Jobs;
        if (!TryRefuse(room, request, attempt))
            Answer(room, request, RoomReply.Of(request, RoomStatus.Done), jobs.Remove(Job.Find(jobs, attempt.Run).Key));
    }

    /// <summary>Sets the time of the next attempt after a failure.</summary>
    /// <returns>False if the job must be given up.</returns>
    public static bool TryPostpone(RoomDispatcher room, RoomRequest request, JobAttempt attempt, string error)
    {
        if (TryRefuse(room, request, attempt))
            return true;
        var jobs = room.Instance.Jobs;
        var (name, job) = Job.Find(jobs, attempt.Run);
        if (job!.Failures + 1 >= room.Runtime.Options.MaxJobFailures)
            return false;
        Answer(room, request, RoomReply.Of(request, RoomStatus.Done), jobs.SetItem(name, job.AfterFailure(room.Runtime.Node.Now, error)));
        return true;
    }

    /// <summary>Refuses a request if its attempt is not the current one of its job.</summary>
    public static bool TryRefuse(RoomDispatcher room, RoomRequest request, JobAttempt attempt)
    {
        var (name, job) = Job.Find(room.Instance.Jobs, attempt.Run);
        if (job is { RetryAt: 0 } && job.Attempt == attempt.Number)
            return false;
        Refuse(room, request, job is null ? HasEnded : $"Attempt {attempt.Number} of the job {name} has ended.");
        return true;
    }

    private static void Refuse(RoomDispatcher room, RoomRequest request, string reason) => room.Outbox.Answer(
        request, RoomReply.Of(request, RoomStatus.Failed, reason) with { ErrorType = RoomReply.RefusalType + Job.EndedCode }, changesRecord: false);

    private static void Answer(RoomDispatcher room, RoomRequest request, RoomReply reply, ImmutableDictionary<string, Job> jobs)
    {
        if (jobs.Count != room.Instance.Jobs.Count)
            room.MarkViewsStale();
        room.Instance.Jobs = jobs;
        room.Outbox.Answer(request, reply, changesRecord: true);
    }
}
