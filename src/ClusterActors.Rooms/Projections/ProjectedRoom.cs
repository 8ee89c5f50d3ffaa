using System.Diagnostics;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Telemetry;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Projections;

/// <summary>Connects the saves of a room's actor to its projections. It belongs to that actor, which has one write at a time.</summary>
internal sealed class ProjectedRoom(string id, Projection[] projections, RoomClock clock)
{
    /// <summary>One write that changes the state.</summary>
    /// <param name="Record">The record with its new version.</param>
    /// <param name="Markers">The marker for each projection.</param>
    /// <param name="Added">Those of them that must be stored before the record.</param>
    /// <param name="Traces">The <see cref="RoomCopy.Traces"/>.</param>
    public sealed record Save(RoomRecord Record, Marker[] Markers, List<AlarmEntry>? Added, TraceOrigin[] Traces)
    {
        public Task AddMarkersAsync(IRoomStore store, CancellationToken cancellation) =>
            Task.WhenAll(Added!.Select(entry => store.AddAlarmAsync(entry, cancellation)));
    }

    private Marker?[] _markers = new Marker?[projections.Length];
    private bool _mustDeliver;
    private TraceOrigin[] _traces = [];

    /// <summary>Notes the span of a turn that has changed the state.</summary>
    public void NoteChange(Activity turn)
    {
        if (RoomTraces.OriginOf(turn) is { } origin)
            _traces = [.. _traces.TakeLast(RoomCopy.MaxTraces - 1), origin];
    }

    /// <summary>Whether this actor saves under a marker, and its worker will remove that.</summary>
    public bool Holds(long token) => Array.Exists(_markers, marker => marker is { Phase: MarkerPhase.Open } && marker.Entry.Token == token);

    /// <summary>Makes the next write deliver the room even if its state is the same.</summary>
    /// <param name="token">A marker on which that write must not rely; 0 for none.</param>
    public void DeliverAgain(long token = 0)
    {
        _mustDeliver = true;
        _markers = Array.ConvertAll(_markers, marker => marker?.Entry.Token == token ? null : marker);
    }

    /// <summary>Begins a write. Call <see cref="End"/> for the result.</summary>
    /// <returns><see langword="null"/> if the write does not concern the projections.</returns>
    public Save? Begin(RoomRecord record, RoomRecord committed)
    {
        var traces = _traces;
        _traces = [];
        if (!_mustDeliver && ReferenceEquals(record.State, committed.State))
            return null;
        _mustDeliver = false;
        var version = record.Version;
        var markers = new Marker[projections.Length];
        List<AlarmEntry>? added = null;
        for (var index = 0; index < markers.Length; index++)
        {
            version = Math.Max(version, Math.Max(projections[index].Floor, projections[index].Highest));
            markers[index] = projections[index].BeginSave(id, _markers[index]);
            if (markers[index] != _markers[index])
                (added ??= []).Add(markers[index].Entry);
        }

        _markers = markers;
        return new Save(record with { Version = ProjectionPass.VersionAfter(version, clock.UtcNow), Trace = traces.LastOrDefault() }, markers, added, traces);
    }

    /// <summary>Ends a write. Called on any thread.</summary>
    public void End(Save save, bool isWritten)
    {
        var copy = isWritten ? RoomCopy.Of(id, save.Record, save.Traces) : null;
        for (var index = 0; index < projections.Length; index++)
            projections[index].EndSave(save.Markers[index], copy);
    }
}
