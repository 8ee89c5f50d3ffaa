using Akka.Event;
using ClusterActors.Replication.Disk;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Replicas;

/// <summary>
/// Decides what a replica accepts when its disk is full (rule B17). It accepts removals, so that clients can free space. After
/// the first rejected put its log has a gap, and it rejects everything until there is space or the primary has stopped all puts.
/// Used by one actor.
/// </summary>
/// <param name="options">The replica.</param>
/// <param name="log">Receives changes.</param>
internal sealed class ReplicaSpace(ReplicaOptions options, ILoggingAdapter log)
{
    private long _free = long.MaxValue;
    private string? _gap;
    private bool _cannotCatchUp;
    private bool _isRefusing;

    /// <summary>Why everything is rejected; null while at least removals are accepted.</summary>
    public string? Refusal => _gap ?? (_free < MinFreeBytes ? Full : null);

    /// <summary>Whether less than the reserve is free.</summary>
    public bool IsFull => _free < options.ReserveBytes;

    private long MinFreeBytes => SpaceReclaimer.MinFreeBytes(options.ReserveBytes, options.Disk);

    private string Full => $"the disk of this server is full: {_free} bytes are free and {options.ReserveBytes} are needed (store.reserve)";

    /// <summary>Measures the free space.</summary>
    public void Measure()
    {
        _free = options.FreeBytes(options.Disk.Directory);
        if (!IsFull)
        {
            _gap = null;
            _cannotCatchUp = false;
        }
        LogChange();
    }

    /// <summary>Decides on an append. It may start or end the rejecting.</summary>
    /// <param name="records">Its records.</param>
    /// <param name="hasAllCommitted">Whether the replica lacks only records that may be waiting for it, and block all removals.</param>
    public void CheckAppend(ReadOnlySpan<byte> records, bool hasAllCommitted)
    {
        if (!IsFull)
            return;
        if (options.Space.StopsPuts && !_cannotCatchUp && HasRoomToCatchUp(hasAllCommitted))
            _gap = null;
        else if (_gap is null && HasPut(records))
            _gap = Full;
        LogChange();
    }

    /// <summary>Starts rejecting if the disk is full and a part of a snapshot has entries.</summary>
    public void CheckSnapshot(ReadOnlySpan<byte> records)
    {
        // Entries arrive faster than the periodic check notices.
        Measure();
        if (IsFull && !records.IsEmpty)
            Refuse(Full);
    }

    /// <summary>Rejects everything until <see cref="Measure"/> finds space.</summary>
    public void Refuse(string reason)
    {
        _gap = reason;
        _cannotCatchUp = true;
        LogChange();
    }

    private static bool HasPut(ReadOnlySpan<byte> records)
    {
        while (RecordReader.TryRead(ref records, out var record, out _) == RecordStatus.Done)
        {
            if (record.Operation == RecordOperation.Put)
                return true;
        }

        return false;
    }

    // A replica that the primary can do without leaves half of the usable reserve for removals and compactions.
    private bool HasRoomToCatchUp(bool hasAllCommitted) =>
        (_free = options.FreeBytes(options.Disk.Directory)) >= (hasAllCommitted ? MinFreeBytes : (MinFreeBytes + options.ReserveBytes) / 2);

    private void LogChange()
    {
        var refusal = Refusal;
        if (refusal is not null && !_isRefusing)
            log.Error("The replica of {Origin} rejects writes until its disk has space: {Reason}", options.Origin, refusal);
        else if (refusal is null && _isRefusing)
            log.Info("The replica of {Origin} accepts writes again: {Reason}", options.Origin, IsFull ? "it uses the reserve" : "the disk has space");
        _isRefusing = refusal is not null;
    }
}
