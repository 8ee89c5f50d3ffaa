namespace ClusterActors.Rooms.Projections;

internal enum MarkerPhase
{
    /// <summary>A room's actor saves under it.</summary>
    Open,

    /// <summary>No further save begins under it. It is removed when its last one is delivered.</summary>
    Closed,

    /// <summary>A delivery is not enough, because a save may be unknown here or have too low a version. The room must save again first.</summary>
    Doubtful,

    /// <summary>A later marker of the room covers all that this one does.</summary>
    Superseded,

    /// <summary>The queue was full, so a sweep must find it. The actor still saves under it.</summary>
    Untracked,
}

/// <summary>A marker that this worker looks after. Only its <see cref="MarkerLedger"/> changes it.</summary>
internal sealed class Marker(AlarmEntry entry, MarkerPhase phase, long dueAt)
{
    public AlarmEntry Entry => entry;

    public MarkerPhase Phase { get; set; } = phase;

    /// <summary>When an open marker closes, or the room of a doubtful one may be visited.</summary>
    public long DueAt { get; set; } = dueAt;

    public bool IsWriting { get; set; }

    /// <summary>The version of its last save.</summary>
    public long Saved { get; set; }

    /// <summary>The highest version of its room that this worker has delivered.</summary>
    public long Delivered { get; set; }

    /// <summary>The first read of the floor that begins after its last save; <see langword="null"/> once such a read has ended.</summary>
    public long? AwaitedRead { get; set; }
}

/// <summary>Decides when the markers of one projection may be removed (R16). It does no I/O. Times are monotonic milliseconds.</summary>
/// <remarks>
/// A marker is stored before the first save under it. It is removed when its last save is delivered, and is known to be above the floor: a pass
/// stores its version before it reads any room, so a save that the pass has missed finds that version afterwards, whatever the clocks say.
/// The stored <see cref="HighestVersion"/> must also cover that save, so that no crash loses a version that a row has.
/// </remarks>
/// <param name="lifetime">The <see cref="ProjectionTiming.MarkerLifetime"/>.</param>
internal sealed class MarkerLedger(long lifetime)
{
    private const long VisitInterval = 5000;

    // The markers of a room are in the order in which this worker has learned of them.
    private readonly Dictionary<string, List<Marker>> _byRoom = new(StringComparer.Ordinal);
    private long _reads;

    // The stored highest version as it was first and last seen. A save that began before the first read may have a lower version.
    private long? _firstStored;
    private long _lastStored;

    /// <summary>The <see cref="ProjectionPass.Version"/> as it was last read.</summary>
    public long Floor { get; private set; }

    /// <summary>The highest version that this worker has delivered, or has read as the <see cref="HighestVersion"/>.</summary>
    public long Highest { get; private set; }

    private IEnumerable<Marker> All => _byRoom.Values.SelectMany(markers => markers);

    public bool Contains(AlarmEntry entry) => _byRoom.TryGetValue(entry.Room.Id, out var markers) && markers.Exists(marker => marker.Entry == entry);

    /// <summary>Begins a save under an actor's marker, unless the actor needs a new one.</summary>
    public static bool TryBeginSave(Marker marker)
    {
        marker.IsWriting = marker.Phase is MarkerPhase.Open or MarkerPhase.Untracked;
        return marker.IsWriting;
    }

    /// <summary>Begins a save under a new marker.</summary>
    public Marker BeginSave(AlarmEntry entry, long now) => Add(new Marker(entry, MarkerPhase.Open, now + lifetime) { IsWriting = true });

    /// <summary>Notes that a save is durable.</summary>
    /// <param name="marker">Its marker.</param>
    /// <param name="version">Its version.</param>
    /// <param name="isQueued">Whether it will be delivered.</param>
    public void EndSave(Marker marker, long version, bool isQueued)
    {
        marker.IsWriting = false;
        marker.Saved = version;
        marker.AwaitedRead = _reads + 1;
        if (marker.Phase is not (MarkerPhase.Open or MarkerPhase.Closed))
            return;

        // The write has succeeded, so every actor that had a marker before this one is fenced off.
        var markers = _byRoom[marker.Entry.Room.Id];
        for (var index = 0; markers[index] != marker; index++)
            markers[index].Phase = MarkerPhase.Superseded;
        if (isQueued)
            return;
        marker.Phase = MarkerPhase.Untracked;
        Remove(marker);
    }

    /// <summary>Notes that a save has failed, and may or may not be stored.</summary>
    public static void FailSave(Marker marker)
    {
        marker.IsWriting = false;
        if (marker.Phase is MarkerPhase.Open or MarkerPhase.Closed)
            Doubt(marker);
    }

    /// <summary>Takes over a stored marker. Its room is visited when a version is delivered, so that an outage of the target costs no writes.</summary>
    public void Adopt(AlarmEntry entry, long version) => Add(new Marker(entry, MarkerPhase.Doubtful, dueAt: 0) { Saved = version });

    /// <summary>Notes the <see cref="HighestVersion"/> that the store has.</summary>
    public void NoteStored(long highest)
    {
        _firstStored ??= highest;
        _lastStored = highest;
        Highest = Math.Max(Highest, highest);
    }

    public void NoteDelivered(string id, long version)
    {
        Highest = Math.Max(Highest, version);
        foreach (var marker in _byRoom.GetValueOrDefault(id) ?? [])
            marker.Delivered = Math.Max(marker.Delivered, version);
    }

    /// <summary>Returns the number of a read of the floor that is about to begin.</summary>
    public long BeginRead() => ++_reads;

    public void EndRead(long number, long floor)
    {
        Floor = floor;
        foreach (var marker in All.Where(marker => marker.AwaitedRead <= number))
        {
            if (marker is not { Phase: MarkerPhase.Open or MarkerPhase.Closed, IsWriting: false })
                continue;
            marker.AwaitedRead = null;
            if (marker.Saved <= floor)
                Doubt(marker);
        }
    }

    /// <summary>Closes the markers that are old, and returns those to remove from the store. It forgets them.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="isStuck">Whether the deliveries of a room do not get through. It then keeps its marker, which saves the writes for a new one.</param>
    public List<AlarmEntry> TakeRemovable(long now, Func<string, bool> isStuck)
    {
        List<Marker> removable = [];
        foreach (var marker in All)
        {
            if (marker is { Phase: MarkerPhase.Open or MarkerPhase.Closed, IsWriting: false } && marker.Saved <= _firstStored)
                Doubt(marker);
            if (marker.Phase == MarkerPhase.Open && marker.DueAt <= now && !isStuck(marker.Entry.Room.Id))
                marker.Phase = MarkerPhase.Closed;
            var isSettled = marker is { Phase: MarkerPhase.Closed, IsWriting: false, AwaitedRead: null }
                && marker.Saved <= Math.Min(marker.Delivered, _lastStored);
            if (isSettled || marker.Phase == MarkerPhase.Superseded)
                removable.Add(marker);
        }

        removable.ForEach(Remove);
        return removable.ConvertAll(marker => marker.Entry);
    }

    /// <summary>Returns the doubtful markers whose room is to be visited now. They come again until they are removed.</summary>
    public List<Marker> TakeVisits(long now)
    {
        var visits = All.Where(marker => marker.Phase == MarkerPhase.Doubtful && marker.DueAt <= now && marker.Delivered >= marker.Saved).ToList();
        foreach (var marker in visits)
            marker.DueAt = now + VisitInterval;
        return visits;
    }

    public void Remove(Marker marker)
    {
        var id = marker.Entry.Room.Id;
        if (_byRoom.TryGetValue(id, out var markers) && markers.Remove(marker) && markers.Count == 0)
            _byRoom.Remove(id);
    }

    private static void Doubt(Marker marker)
    {
        marker.Phase = MarkerPhase.Doubtful;
        marker.DueAt = 0;
    }

    private Marker Add(Marker marker)
    {
        if (_byRoom.TryGetValue(marker.Entry.Room.Id, out var markers))
            markers.Add(marker);
        else
            _byRoom.Add(marker.Entry.Room.Id, [marker]);
        return marker;
    }
}
