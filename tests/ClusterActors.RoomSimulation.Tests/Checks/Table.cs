using ClusterActors.Rooms;
using ClusterActors.RoomSimulation.Tests.Application;
using ClusterActors.RoomSimulation.Tests.Engine;

namespace ClusterActors.RoomSimulation.Tests.Checks;

/// <summary>The rows of the projection. It compares versions, as the manual's recipe does.</summary>
internal sealed class Table(Journal journal)
{
    private readonly Dictionary<string, (long Version, int? Run)> _rows = [];
    private readonly Dictionary<string, long> _highest = [];

    /// <summary>Returns the highest version of a room that has ever arrived.</summary>
    public long HighestVersionOf(string id) => _highest.GetValueOrDefault(id);

    /// <summary>Returns the run whose state a row has; <see langword="null"/> if the row is missing or deleted.</summary>
    public int? RunOf(string id) => _rows.GetValueOrDefault(id).Run;

    public void Write(SavedRoom<Tally> room)
    {
        journal.Note($"table: {room.Id} arrives with version {room.Version} and {(room.IsDeleted ? "no state" : $"run {room.State.Runs[^1]}")}");
        _highest[room.Id] = Math.Max(HighestVersionOf(room.Id), room.Version);
        if (room.Version > _rows.GetValueOrDefault(room.Id).Version)
            _rows[room.Id] = (room.Version, room.State?.Runs[^1]);
    }

    public void RemoveBelow(long version)
    {
        journal.Note($"table: the rows below version {version} are removed");
        foreach (var (id, _) in _rows.Where(row => row.Value.Version < version).ToList())
            _rows[id] = (version, null);
    }

    public void Clear() => _rows.Clear();
}
