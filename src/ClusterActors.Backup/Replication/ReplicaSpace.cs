using Akka.Event;
using ClusterActors.Store.Log;

namespace ClusterActors.Actors.Backup;

/// <summary>
/// Decides what a replica accepts when its disk is full. It accepts removals, so that clients can free space when the
/// primary's disk is full too. After the first rejected put its log has a gap, and it rejects everything until there is space.
/// Used by one actor.
/// </summary>
/// <param name="options">The replica.</param>
/// <param name="log">Receives changes.</param>
internal sealed class ReplicaSpace(ReplicaOptions options, ILoggingAdapter log)
{
    private string? _full;

    /// <summary>Why everything is rejected; null while at least removals are accepted.</summary>
    public string? Refusal { get; private set; }

    /// <summary>Whether less than the reserve is free.</summary>
    public bool IsFull => _full is not null;

    /// <summary>Measures the free space.</summary>
    public void Measure()
    {
        var free = options.FreeBytes(options.Disk.Directory);
        _full = free < options.ReserveBytes ? $"the disk of this server is full: {free} bytes are free and {options.ReserveBytes} are needed (store.reserve)" : null;
        if (free < SpaceReclaimer.MinFreeBytes(options.ReserveBytes, options.Disk))
        {
            Refuse(_full!);
        }
        else if (!IsFull && Refusal is not null)
        {
            Refusal = null;
            log.Info("The replica of {Origin} accepts writes again: the disk has space", options.Origin);
        }
    }

    /// <summary>Starts rejecting if the disk is full and the records contain a put.</summary>
    public void Check(ReadOnlySpan<byte> records)
    {
        while (_full is not null && Refusal is null && RecordReader.TryRead(ref records, out var record, out _) == RecordStatus.Done)
        {
            if (record.Operation == RecordOperation.Put)
                Refuse(_full);
        }
    }

    /// <summary>Rejects everything until <see cref="Measure"/> finds space.</summary>
    public void Refuse(string reason)
    {
        if (Refusal is null)
            log.Error("The replica of {Origin} rejects writes until its disk has space: {Reason}", options.Origin, reason);
        Refusal = reason;
    }
}
