using System.Collections.Immutable;

namespace ClusterActors.Rooms.Records;

/// <summary>Pure functions over the jobs of one room.</summary>
/// <remarks>An active job is stored under its name. One that is set aside has a suffix, so that the room can use the name again.</remarks>
internal static class JobTable
{
    /// <summary>Returns the job with a <see cref="Job.Run"/>, and its key; the default if it has ended.</summary>
    public static KeyValuePair<string, Job?> FindRun(this ImmutableDictionary<string, Job> jobs, long run) => jobs.FirstOrDefault(job => job.Value.Run == run)!;

    /// <summary>Returns the name under which the room has started a job.</summary>
    public static string NameOf(string key, Job job) => key.EndsWith(SuffixOf(job), StringComparison.Ordinal) ? key[..^SuffixOf(job).Length] : key;

    /// <summary>Sets a job aside that was given up, and drops the oldest of its name that are too many.</summary>
    public static ImmutableDictionary<string, Job> WithSetAside(this ImmutableDictionary<string, Job> jobs, string name, int maxSetAside)
    {
        var job = jobs[name];
        var rest = jobs.Remove(name);
        var older = rest.Where(each => each.Value.IsSetAside && NameOf(each.Key, each.Value) == name).OrderByDescending(each => each.Value.StartedAt);
        rest = rest.RemoveRange(older.Skip(maxSetAside - 1).Select(each => each.Key));
        return maxSetAside == 0 ? rest : rest.Add(name + SuffixOf(job), job.SetAside());
    }

    /// <summary>Changes each job that is <see cref="JobPhase.Running"/>. It returns the same object if there is none.</summary>
    public static ImmutableDictionary<string, Job> WithRunning(this ImmutableDictionary<string, Job> jobs, long now, Func<string, Job, Job> change) =>
        jobs.Where(job => job.Value.PhaseAt(now) == JobPhase.Running).Aggregate(jobs, (all, job) => all.SetItem(job.Key, change(job.Key, job.Value)));

    private static string SuffixOf(Job job) => $" (set aside {job.Key})";
}
