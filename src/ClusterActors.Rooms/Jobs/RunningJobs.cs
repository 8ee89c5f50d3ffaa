using Akka.Actor;
using Akka.Event;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Jobs;

/// <summary>Keeps the attempts that run beside a room in line with its durable jobs (R7). It belongs to one <see cref="Lifecycle.RoomActor"/>.</summary>
/// <remarks>The time of a retry is in the record, and the alarm index wakes the room for it.</remarks>
internal sealed class RunningJobs(RoomContext context, JobRunner runner, ILoadedRoom room, IActorRef actor)
{
    /// <summary>Tells the room's actor that an execution has ended.</summary>
    public sealed record Ended(JobExecution Execution) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    // By the job's run. A job that was given up has one too, which tells the room's code.
    private readonly Dictionary<long, JobExecution> _executions = [];

    /// <summary>Whether a job is running, or waits in this worker's queue.</summary>
    public bool IsRunning => _executions.Count > 0;

    /// <summary>Cancels what the record no longer calls for, and starts what is due.</summary>
    public void Continue()
    {
        var committed = room.Committed.Jobs;
        foreach (var (run, execution) in _executions)
        {
            if (committed.GetValueOrDefault(execution.Name) is not { } job || job.Run != run || job.IsGivenUp != execution.Job.IsGivenUp)
                execution.Cancel(CancelReason.Obsolete);
        }

        foreach (var (name, job) in committed)
        {
            // A job that is running without an execution has lost the reply with which its attempt began.
            if (_executions.ContainsKey(job.Run)
                || room.Jobs.GetValueOrDefault(name) != job
                || job.PhaseAt(context.Node.Now) is not (JobPhase.Waiting or JobPhase.Running or JobPhase.GivenUp))
            {
                continue;
            }

            var execution = _executions[job.Run] = new JobExecution(room.Type, room.Key, name, job);
            var task = job.IsGivenUp ? runner.AnnounceAsync(execution) : runner.RunAsync(execution);
            task.PipeTo(actor, success: () => new Ended(execution), failure: _ => new Ended(execution));
        }
    }

    public void End(Ended ended) => _executions.Remove(ended.Execution.Job.Run);

    /// <summary>Cancels all attempts. The room's next actor starts the jobs again.</summary>
    public void Cancel()
    {
        foreach (var execution in _executions.Values)
            execution.Interrupt();
    }
}
