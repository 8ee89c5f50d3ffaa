using System.Diagnostics;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Turns;

namespace ClusterActors.Rooms.Jobs;

/// <summary>Changes the jobs of one turn.</summary>
internal sealed class TurnJobs(RoomRuntime runtime, RoomTurn turn) : IRoomJobs
{
    public void Start(string name, object input)
    {
        ArgumentNullException.ThrowIfNull(input);
        var (type, json) = runtime.Jobs.Serialize(input);
        var job = new Job(type, json, Random.Shared.NextInt64(1, long.MaxValue)) { TraceParent = Activity.Current?.Id };
        turn.Jobs = turn.With(turn.Jobs, name, job, "jobs. Keep further work in the state, and start it when a job ends.");
    }

    public bool Stop(string name)
    {
        turn.CheckMayChange();
        return turn.Jobs != (turn.Jobs = turn.Jobs.Remove(name));
    }

    public bool IsActive(string name) => turn.Jobs.ContainsKey(name);
}
