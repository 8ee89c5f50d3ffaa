using System.Collections.Immutable;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Dispatch;

/// <summary>Applies the steps of <see cref="Job"/> to a room's record, answers their requests and logs. It runs in the room's actor.</summary>
internal static class JobAnswers
{
    private const string HasEnded = "The job has ended or was stopped.";

    /// <summary>Ends the attempts that a room finds running when it is loaded.</summary>
    public static void Recover(RoomDispatcher room)
    {
        var runner = room.Features.Jobs;
        var now = room.Context.Node.Now;
        var jobs = room.Loaded.Jobs.WithRunning(now, (name, job) => runner.IsExecuting(job) ? job.Leaving(runner.LeaveDeadline) : Crashed(name, job));
        if (jobs == room.Loaded.Jobs)
            return;
        room.Loaded.Jobs = jobs;
        room.Outbox.RequestWrite();

        Job Crashed(string name, Job job)
        {
            var crashed = job.Crashed(now);
            if (crashed.IsGivenUp)
            {
                LogGivenUp(room, name, crashed);
            }
            else if (crashed.Crashes > 1)
            {
                var problem = $"The job {name} is held back. {crashed.LastError} It is given up after {Job.MaxCrashes}.";
                room.Context.Monitor.Stuck(room.Loaded.Type, room.Loaded.Key.Id, "crash", problem);
            }

            return crashed;
        }
    }

    public static void Begin(RoomDispatcher room, RoomRequest request, long run)
    {
        var jobs = room.Loaded.Jobs;
        var now = room.Context.Node.Now;
        if (jobs.FindRun(run) is (var name, { } job) && job.PhaseAt(now) is JobPhase.Waiting or JobPhase.Running)
            Answer(room, request, RoomReply.WithNumber(request, job.Attempt + 1), jobs.SetItem(name, job.Begun(now)));
        else
            Refuse(room, request, HasEnded);
    }

    public static void Complete(RoomDispatcher room, RoomRequest request, JobAttempt attempt)
    {
        var jobs = room.Loaded.Jobs;
        if (!TryRefuse(room, request, attempt))
            Answer(room, request, RoomReply.Of(request, RoomStatus.Done), jobs.Remove(jobs.FindRun(attempt.Run).Key));
    }

    /// <summary>Sets the time of the next attempt after a failure, or gives the job up.</summary>
    public static void Fail(RoomDispatcher room, RoomRequest request, JobAttempt attempt, string error, bool isPermanent)
    {
        if (TryRefuse(room, request, attempt))
            return;
        var (name, job) = room.Loaded.Jobs.FindRun(attempt.Run);
        var failed = job!.Failed(room.Context.Node.Now, error, room.Features.Jobs.PolicyOf(room.Loaded.Key, job), isPermanent);
        if (failed.IsGivenUp)
            LogGivenUp(room, name, failed);
        Answer(room, request, RoomReply.Of(request, RoomStatus.Done), room.Loaded.Jobs.SetItem(name, failed));
    }

    public static void Note(RoomDispatcher room, RoomRequest request, AttemptReport report)
    {
        var jobs = room.Loaded.Jobs;
        var attempt = new JobAttempt(report.Run, report.Attempt);
        var done = RoomReply.Of(request, RoomStatus.Done);
        var (name, job) = jobs.FindRun(report.Run);
        if (job is null)
            Refuse(room, request, HasEnded);
        else if (report.Event == AttemptEvent.FailedPermanently)
            Fail(room, request, attempt, report.Error, isPermanent: true);
        else if (report.Event == AttemptEvent.Released)
            Answer(room, request, done, jobs.SetItem(name, job.Released(room.Context.Node.Now, report.Attempt)));
        else if (!TryRefuse(room, request, attempt))
            Answer(room, request, done, jobs.SetItem(name, job.Cleared()));
    }

    /// <summary>Refuses a request if its attempt is not the current one of its job.</summary>
    public static bool TryRefuse(RoomDispatcher room, RoomRequest request, JobAttempt attempt)
    {
        var (name, job) = room.Loaded.Jobs.FindRun(attempt.Run);
        if (job?.IsCurrent(attempt.Number) == true)
            return false;
        Refuse(room, request, job is null or { IsGivenUp: true } ? HasEnded : $"Attempt {attempt.Number} of the job {name} has ended.");
        return true;
    }

    /// <summary>Refuses a request unless its job is <see cref="JobPhase.GivenUp"/>.</summary>
    public static bool TryRefuseUnlessGivenUp(RoomDispatcher room, RoomRequest request, long run)
    {
        if (room.Loaded.Jobs.FindRun(run).Value is { IsGivenUp: true, IsSetAside: false })
            return false;
        Refuse(room, request, HasEnded);
        return true;
    }

    /// <summary>Sets a job aside that was given up, without running the room's code, which has killed too many processes.</summary>
    public static void SetAside(RoomDispatcher room, RoomRequest request, long run)
    {
        var (name, job) = room.Loaded.Jobs.FindRun(run);
        var problem = $"The job {name} is set aside without OnJobFailedAsync. {UnfinishedTurn.Problem}";
        room.Context.Monitor.Stuck(room.Loaded.Type, room.Loaded.Key.Id, "finish", problem);
        var jobs = room.Loaded.Jobs.WithSetAside(name, room.Features.Jobs.PolicyOf(room.Loaded.Key, job!).MaxSetAside);
        Answer(room, request, RoomReply.Of(request, RoomStatus.Done), jobs);
    }

    private static void LogGivenUp(RoomDispatcher room, string name, Job job)
    {
        var fate = room.Features.Jobs.PolicyOf(room.Loaded.Key, job).MaxSetAside switch
        {
            0 => "It is dropped, because JobOptions.MaxSetAside is 0.",
            int.MaxValue => $"It is set aside as {job.Key}. Use 'clusteractors jobs' to retry or drop it.",
            var max => $"It is set aside as {job.Key}, and only the last {max} of that name are kept. Use 'clusteractors jobs' to retry or drop it.",
        };
        room.Context.Monitor.Stuck(room.Loaded.Type, room.Loaded.Key.Id, "finish", $"The job {name} is given up: {job.Problem!.TrimEnd('.')}. {fate}");
    }

    private static void Refuse(RoomDispatcher room, RoomRequest request, string reason) => room.Outbox.Answer(
        request, RoomReply.Of(request, RoomStatus.Failed, reason) with { ErrorType = RoomReply.RefusalType + Job.EndedCode }, changesRecord: false);

    private static void Answer(RoomDispatcher room, RoomRequest request, RoomReply reply, ImmutableDictionary<string, Job> jobs)
    {
        if (!jobs.Keys.All(room.Loaded.Jobs.ContainsKey) || jobs.Count != room.Loaded.Jobs.Count)
            room.MarkViewsStale();
        var isChanged = jobs != room.Loaded.Jobs;
        room.Loaded.Jobs = jobs;
        room.Outbox.Answer(request, reply, isChanged);
    }
}
