using ClusterActors.Rooms;
using ClusterActors.Rooms.Records;
using ClusterActors.RoomSimulation.Tests.Application;
using ClusterActors.RoomSimulation.Tests.Fleet;

namespace ClusterActors.RoomSimulation.Tests.Checks;

/// <summary>Checks that a published message leaves once and before its reply (R7), and is never lost without a gap (R10).</summary>
internal sealed class Messages(World world)
{
    private readonly HashSet<Run> _sent = [];
    private readonly HashSet<RoomKey> _failing = [];

    // The step of each room's last gap.
    private readonly Dictionary<RoomKey, long> _gaps = [];

    public void NotePublished(Run run, bool isLost)
    {
        if (isLost)
            _failing.Add(run.Plan.Room);
        else if (!_sent.Add(run))
            world.Scheduler.Fail($"A message is published twice: {run}.");
    }

    public void NoteGap(Instance instance, RoomKey room)
    {
        world.Journal.Note($"{instance} reports a gap of {room}");
        world.Paths.Add(RarePath.ReportedGap);
        _gaps[room] = world.Scheduler.Steps;
    }

    public void CheckReply(Run run)
    {
        // A room that cannot publish still replies, and its next load reports the gap.
        if (IsOwed(run, since: run.Step) && !_failing.Contains(run.Plan.Room))
            world.Scheduler.Fail($"A reply overtakes its message: {run}.");
    }

    public void CheckWritten(RoomKey room, RoomRecord record)
    {
        if (record.PublishedAt == 0 && world.Ledger[room].Runs.FirstOrDefault(run => IsOwed(run, since: run.DurableSince)) is { } owed)
            world.Scheduler.Fail($"A message can be lost silently: that of {owed} has not left, and the record does not show that.");
    }

    private bool IsOwed(Run run, long since) => run.Plan.Publishes && !_sent.Contains(run) && _gaps.GetValueOrDefault(run.Plan.Room) < since;
}
