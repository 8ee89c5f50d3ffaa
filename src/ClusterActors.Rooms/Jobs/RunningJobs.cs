using Akka.Actor;
using Akka.Event;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Lifecycle;

namespace ClusterActors.Rooms.Jobs;

/// <summary>Keeps the attempts that run beside a room in line with its durable jobs. It belongs to one <see cref="RoomActor"/>.</summary>
/// <remarks>The time of a retry is in the record, and the alarm index wakes the room for it.</remarks>
internal sealed class RunningJobs(RoomRuntime runtime, RoomInstance instance, IActorRef actor)
{
    /// <summary>Tells the room's actor that an attempt has ended.</summary>
    public sealed record Ended(long Run) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Attempt(string Name, CancellationTokenSource Cancel);

    private readonly Dictionary<long, Attempt> _attempts = [];

    public bool IsRunning => _attempts.Count > 0;

    /// <summary>Cancels the attempts of the jobs that were stopped, and starts those that are due.</summary>
    public void Continue()
    {
        var committed = instance.Committed.Jobs;
        foreach (var (run, attempt) in _attempts)
        {
            if (committed.GetValueOrDefault(attempt.Name)?.Run != run)
                _ = attempt.Cancel.CancelAsync();
        }

        foreach (var (name, job) in committed)
        {
            if (_attempts.ContainsKey(job.Run) || job.RetryAt > runtime.Node.Now || instance.Jobs.GetValueOrDefault(name) != job)
                continue;
            var cancel = new CancellationTokenSource();
            var task = runtime.Jobs.RunAsync(instance.Type, instance.Key.Id, name, job, cancel.Token);
            _attempts[job.Run] = new Attempt(name, cancel);
            task.PipeTo(actor, success: () => new Ended(job.Run), failure: _ => new Ended(job.Run));
        }
    }

    public void End(Ended ended) => _attempts.Remove(ended.Run);

    /// <summary>Cancels all attempts. The room's next instance starts the jobs again.</summary>
    public void Cancel()
    {
        foreach (var attempt in _attempts.Values)
            _ = attempt.Cancel.CancelAsync();
    }
}
