using System.Collections.Immutable;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Requests;

/// <summary>What an operator can do with a <see cref="Operations.WorkItem"/>. The numbers are part of the wire format.</summary>
internal enum WorkAction
{
    /// <summary>Gives an active job up.</summary>
    Cancel = 0,

    /// <summary>Runs set-aside work again, or ends the pause of a failing job.</summary>
    Retry = 1,

    /// <summary>Removes set-aside work.</summary>
    Drop = 2,
}

/// <summary>The outcome of a <see cref="WorkDecision"/>. The names of all members are part of the wire format.</summary>
/// <param name="Count">How many items it has changed.</param>
/// <param name="Problem">Why it has left an item alone that it names.</param>
internal sealed record WorkResult(int Count, string? Problem);

/// <summary>An operator's decision about the work of one room. The names of all members are part of the wire format.</summary>
/// <param name="Action">What to do.</param>
/// <param name="Key">A <see cref="Operations.WorkItem.Key"/> or the name of a job; <see langword="null"/> for all items to which the action applies.</param>
internal sealed record WorkDecision(WorkAction Action, string? Key)
{
    /// <summary>The error of a job that was cancelled.</summary>
    public const string Cancelled = "An operator has cancelled the job.";

    /// <summary>Returns a record after the decision.</summary>
    /// <param name="record">The record.</param>
    /// <param name="now">The current time.</param>
    /// <param name="repeatsEffects">Whether the retry of a one-way call needs a confirmation, which only <c>rooms retry</c> can give.</param>
    public (RoomRecord Record, WorkResult Result) ApplyTo(RoomRecord record, long now, Func<OneWayCall, bool> repeatsEffects)
    {
        var jobs = record.Jobs;
        var count = 0;
        string? problem = null;
        foreach (var (key, job) in record.Jobs.OrderBy(job => job.Value.StartedAt).Where(job => Names(job.Key, job.Value)))
        {
            if (Changed(jobs, key, job, now) is { } changed)
            {
                jobs = changed;
                count++;
            }
            else if (Key is not null || (Action == WorkAction.Retry && job.IsGivenUp))
            {
                problem = WhyUnchanged(JobTable.NameOf(key, job), job);
            }
        }

        record = record with { Jobs = jobs };
        if (Action == WorkAction.Cancel)
            return (record, new WorkResult(count, count > 0 ? null : problem));
        var resolution = new Resolution(Action == WorkAction.Drop, Key);
        var (relations, calls) = record.Relations.Resolved(resolution, repeatsEffects);
        if (relations.Outgoing.FirstOrDefault(resolution.Names) is { } left)
            problem = $"The call {left.Key} was not retried. {OneWayCall.RepeatProblem} Use 'clusteractors rooms retry' to confirm that.";
        var names = record.Alarms.Keys.Where(name => record.Alarms[name].IsSetAside && (Key is null || Key == UnfinishedTurn.KeyOfAlarm(name))).ToList();
        var alarms = Action == WorkAction.Drop
            ? record.Alarms.RemoveRange(names)
            : record.Alarms.SetItems(names.Select(name => KeyValuePair.Create(name, record.Alarms[name].Retried(now))));
        return (record with { Relations = relations, Alarms = alarms }, new WorkResult(count + calls + names.Count, problem));
    }

    private bool Names(string key, Job job) => Key is null || Key == job.Key || Key == JobTable.NameOf(key, job);

    /// <returns><see langword="null"/> if the action does not apply to the job.</returns>
    private ImmutableDictionary<string, Job>? Changed(ImmutableDictionary<string, Job> jobs, string key, Job job, long now) => (Action, job.PhaseAt(now)) switch
    {
        (WorkAction.Cancel, not (JobPhase.GivenUp or JobPhase.SetAside)) => jobs.SetItem(key, job.GivenUp(Cancelled)),
        (WorkAction.Drop, JobPhase.GivenUp or JobPhase.SetAside) => jobs.Remove(key),
        (WorkAction.Retry, JobPhase.Pausing or JobPhase.GivenUp) => jobs.SetItem(key, job.Retried(now)),
        (WorkAction.Retry, JobPhase.SetAside) when JobTable.NameOf(key, job) is var name && !jobs.ContainsKey(name) =>
            jobs.Remove(key).Add(name, job.Retried(now)),
        _ => null,
    };

    private string WhyUnchanged(string name, Job job) => Action switch
    {
        WorkAction.Cancel => $"The job {name} is set aside already.",
        WorkAction.Drop => $"The job {name} is active. Cancel it before you drop it.",
        _ when job.IsGivenUp => $"Another job named {name} is active. Retry {job.Key} when that one has ended.",
        _ => $"The job {name} is running or about to run.",
    };
}
