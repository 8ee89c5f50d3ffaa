using System.Collections.Immutable;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Jobs;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Telemetry;

namespace ClusterActors.Rooms.Turns;

/// <summary>Changes the jobs of one turn. The room's code does not see the jobs that are set aside, and cannot remove them.</summary>
internal sealed class TurnJobs(RoomContext context, JobRunner runner, RoomTurn turn) : IRoomJobs
{
    private const string WhenFull = "jobs, including those that are set aside. Keep further work in the state, and start it when a job ends.";

    public void Start(string name, object input)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(input);
        var (type, json) = runner.Serialize(input);
        context.Node.Shapes?.NoteJob(turn.Key.Type, type, input.GetType(), context.Types.Json);
        var trace = RoomTraces.Current;
        var job = new Job(type, json, Random.Shared.NextInt64(1, long.MaxValue))
        {
            TraceParent = trace?.Parent,
            TraceHops = trace?.Hops ?? 0,
            StartedAt = context.Node.Now,
        };
        turn.Jobs = turn.With(Without(name), name, job, WhenFull);
    }

    public bool Stop(string name)
    {
        turn.CheckMayChange();
        var wasActive = IsActive(name);
        turn.Jobs = Without(name);
        return wasActive;
    }

    public bool IsActive(string name) => turn.Jobs.GetValueOrDefault(name) is { IsSetAside: false };

    private ImmutableDictionary<string, Job> Without(string name) => turn.Jobs.GetValueOrDefault(name) switch
    {
        null or { IsSetAside: true } => turn.Jobs,
        { IsGivenUp: true } job => turn.Jobs.WithSetAside(name, runner.PolicyOf(turn.Key, job).MaxSetAside),
        _ => turn.Jobs.Remove(name),
    };
}
