using System.Globalization;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Records;
using ClusterActors.RoomSimulation.Tests.Application;
using ClusterActors.RoomSimulation.Tests.Fleet;

namespace ClusterActors.RoomSimulation.Tests.Checks;

/// <summary>Checks that the code of a job (R7) or of a suspect (R11) begins only after the commit that records it.</summary>
internal sealed class Starts(World world)
{
    /// <summary>An alarm is a suspect if it is later than this many milliseconds.</summary>
    public const long SuspectAfter = 2000;

    // The highest attempt that the store has had, by the name of the job.
    private readonly Dictionary<string, int> _attempts = [];

    public void NoteWritten(RoomRecord record)
    {
        foreach (var (name, job) in record.Jobs)
            _attempts[name] = Math.Max(_attempts.GetValueOrDefault(name), job.Attempt);
    }

    public void CheckAttempt(Instance instance, Plan plan, int attempt)
    {
        if (attempt > 1)
            world.Paths.Add(RarePath.RepeatedJob);
        if (!instance.IsDead && IsTraceable(plan.Room) && _attempts.GetValueOrDefault(plan.Id.ToString(CultureInfo.InvariantCulture)) < attempt)
            world.Scheduler.Fail($"An attempt runs before its commit: attempt {attempt} of {plan}.");
    }

    /// <param name="instance">The instance that runs the suspect.</param>
    /// <param name="room">Its room.</param>
    /// <param name="key">How the key of its count begins.</param>
    /// <param name="kind">The kind of suspect.</param>
    public void CheckSuspect(Instance instance, RoomKey room, string key, RarePath kind)
    {
        // A turn of an instance that was silent can begin long after the room has decided on it.
        if (instance.IsDead || instance.SilentUntil >= world.Scheduler.Now || world.Cluster.HasOverrun || !IsTraceable(room))
            return;
        world.Paths.Add(kind);
        if (!world.Contents.RecordOf(room).Unfinished.Keys.Any(each => each.StartsWith(key, StringComparison.Ordinal)))
            world.Scheduler.Fail($"A suspect runs before it is counted: {key} in {room}.");
    }

    // A deletion or an operator can remove the evidence in the same write.
    private bool IsTraceable(RoomKey room) => world.Ledger[room] is { DeletionsAsked: 0, MayHaveDroppedWork: false } && !world.Clocks.WereWrong;
}
