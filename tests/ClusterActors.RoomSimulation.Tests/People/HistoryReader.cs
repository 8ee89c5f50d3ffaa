using ClusterActors.Rooms;
using ClusterActors.RoomSimulation.Tests.Application;

namespace ClusterActors.RoomSimulation.Tests.People;

/// <summary>Follows a history with its edits, and continues after its last entry.</summary>
internal sealed class HistoryReader(World world, Page page, RoomKey room) : Reader(world, page, room)
{
    private readonly SortedDictionary<long, int> _entries = [];
    private long _last;
    private bool _hasContinued;

    // A reader that was away cannot notice a deletion once the new history has reached its number.
    protected override bool NeedsReload => _hasContinued && Timeline.DeletionsAsked > 0;

    protected override async Task ReadAsync(IRoomRef source, Connection connection, Func<bool> isOpen)
    {
        _hasContinued |= _last > 0;
        await foreach (var (number, kind, line) in source.WatchHistoryChangesAsync<Line>(_last, connection.ConnectionAborted))
        {
            if (!isOpen())
                return;
            World.Journal.Note($"{this} gets entry {number}: {kind} {line?.Run}");
            if (kind == HistoryChangeKind.Appended != number > _last)
                World.Scheduler.Fail($"A follower gets entries out of order: {this} has entry {_last}, and gets {number} as {kind}.");
            _last = Math.Max(_last, number);
            if (line is null)
            {
                _entries.Remove(number);
                continue;
            }

            World.Ledger.NoteShown(connection.Instance, line.Run, connection.UserIdentifier);
            _entries[number] = line.Run;
        }
    }

    protected override void Clear()
    {
        _entries.Clear();
        (_last, _hasContinued) = (0, false);
    }

    protected override string? Difference()
    {
        var kept = World.Settings.KeptEntries;
        var expected = Timeline.Entries(kept);
        var shown = _entries.Where(entry => entry.Key >= Timeline.FirstEntry(kept));
        return shown.SequenceEqual(expected) ? null : $"has {string.Concat(shown)}, and the room has {string.Concat(expected)}";
    }
}
