using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Core.Telemetry;
using ClusterActors.Replication.Disk;
using ClusterActors.Replication.Engine;
using ClusterActors.Replication.Failover;
using ClusterActors.Replication.Rules;

namespace ClusterActors.Replication.Primaries;

/// <summary>
/// The place of an origin's store on this worker. Opens, replaces or clears the store in it. Not thread-safe; every
/// method blocks on the disk.
/// </summary>
internal sealed class StoreDirectory(PrimaryOptions options, ILoggingAdapter log)
{
    /// <summary>The store; null if it is missing or damaged.</summary>
    public StoreDisk? Disk { get; private set; }

    /// <summary>Describes the damage; null if there is none.</summary>
    public string? Damage { get; private set; }

    /// <summary>Opens the existing store. A standalone server without one creates an empty store.</summary>
    /// <exception cref="StoreBrokenException">The store of a standalone server is damaged.</exception>
    /// <exception cref="IOException">A disk operation failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public void Open()
    {
        try
        {
            Disk = options.Disk.Open(log);
            if (Disk is null && options.Rules.IsStandalone)
                Disk = options.Disk.Create(StoreFile.New());
        }
        catch (StoreBrokenException broken) when (!options.Rules.IsStandalone)
        {
            // The replicas may have all the data.
            Damage = broken.Message;
            log.Error(
                "The store in {Directory} is damaged and will be restored from a replica if there is one: {Reason}", options.Disk.Directory, broken.Message);
        }
    }

    /// <summary>Creates the initial state of a failover.</summary>
    /// <param name="order">The operator's command, if any.</param>
    /// <param name="ended">The term that has just ended on this worker; null if the store has not served since it was opened.</param>
    public FailoverState CreateFailoverState(PrimaryCommands.TakeOver? order, PrimaryState? ended) => new()
    {
        Rules = options.Rules,
        Node = options.Node,
        Own = Disk is { } disk ? new OwnStore(options.Node, disk.File, disk.Log.Index.Last, IsConfirmed: ended is not null) : null,
        LocalReplica = options.LocalReplica?.Store,

        // A replica that has not caught up since its start may lack much, which a planned move fetches before its pause.
        MayPromote = Damage is null && options.LocalReplica is { } local && (local.IsConfirmed || order?.Succession is not { IsPlanned: true }),
        MayResume = ended is null && order is not { IsForced: true } && Disk is { File.MayResume: true },
        Seen = Math.Max(ended?.Outbid ?? 0, Disk?.File.Promised ?? 0),
        IsOrdered = order is not null,
        IsForced = order is { IsForced: true },
        Succession = order?.Succession,
        YieldsUntil = order is null && Disk?.File is { } file && file.Promised > file.Term.Ownership
            ? options.Clock.GetElapsedTime(0) + options.Rules.TakeoverTimeout
            : default,
    };

    /// <summary>Moves the store that a failover produced into place.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public StoreDisk Place(FailoverEvents.Succeeded failover)
    {
        if (failover.Source == FailoverSource.Promoted)
            return Disk = options.Disk.Open(log)!;
        var file = failover.KeepsId ? Disk!.File : StoreFile.New();
        if (failover.Source == FailoverSource.Kept)
            return Keep(Disk!, file, failover);
        if (failover.KeepsId)
        {
            // The fetched store replaces the own one atomically, so that the register's primary is never missing.
            options.Repaired(StoreRepair.Outdated);
            log.Error(
                "The store of {Origin} on this disk is older than it was: it ends at {Own}, and a replica at {Replica}. It is replaced with that replica",
                options.Origin, Disk!.Log.Index.Last, failover.Fetched!.Last);
            Close();
        }
        else
        {
            Clear();
        }

        return Disk = failover.Fetched is { } fetched ? fetched.Complete(file) : options.Disk.Create(file);
    }

    /// <summary>Deletes the store, because its data is now elsewhere. A damaged one is set aside.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public void Clear()
    {
        if (Disk is { File.Term: { Ownership: 0, Start: > 0 } })
            SetAside("it was written while this server was standalone");
        Disk?.Remove(options.Origin, log);
        if (Damage is not null)
        {
            options.Repaired(StoreRepair.Damaged);
            log.Warning("The damaged store was moved to {Aside}", options.Disk.SetAside());
        }

        Disk = null;
        Damage = null;
    }

    /// <summary>Makes the store this worker's replica of a partition (rule B16). Returns false if there is one already.</summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public bool TryDemote()
    {
        if (Disk is not EngineDisk disk || options.ReplicaPlace is not { Exists: false } replica)
            return false;
        Disk = null;
        disk.MoveTo(replica, disk.File.AsReplica());
        return true;
    }

    /// <summary>
    /// Gives the store up to another primary. It becomes the replica if the register names it as one. It is set aside unless that
    /// primary continues its entries in the register.
    /// </summary>
    /// <exception cref="IOException">A disk operation failed.</exception>
    public void YieldTo(Ownership primary)
    {
        if (Disk is not null && primary.Set.Has(new ReplicaId(options.Node, Disk.File.Store)) && TryDemote())
            return;
        if (Disk is { File: { Set: { } set } file } && (primary.Number <= file.Term.Ownership || primary.Set.Version <= set.Version))
        {
            SetAside(primary.IsReclaimed
                ? "it was created while the managers had lost their data, and a replica has the earlier store"
                : $"{primary.Primary.Node} became its primary after the managers had lost their data");
        }

        Clear();
    }

    /// <summary>Closes a store that has turned out to be damaged. Its files stay until another store replaces it.</summary>
    public void MarkDamaged(string reason)
    {
        Close();
        Damage = reason;
    }

    /// <summary>Closes the store and keeps its files.</summary>
    public void Close()
    {
        Disk?.Dispose();
        Disk = null;
    }

    private void SetAside(string reason)
    {
        Close();
        options.Repaired(StoreRepair.Diverged);
        log.Error(
            "The store of {Origin} on this worker may have writes that the fleet lacks, because {Reason}. It was moved to {Aside}",
            options.Origin, reason, options.Disk.SetAside());
    }

    private StoreDisk Keep(StoreDisk disk, StoreMetadata file, FailoverEvents.Succeeded failover)
    {
        if (file != disk.File)
            disk.Save(file);
        if (failover.Tail.IsEmpty)
            return disk;
        var last = disk.Log.Index.Last.Sequence;
        foreach (var records in failover.Tail)
            disk.Log.Append(records);
        disk.Log.Sync();
        options.Repaired(StoreRepair.Outdated);
        log.Warning(
            "The log of {Origin} lacked its last {Count} records, which were copied from a replica. "
                + "A crash causes that, and so does a disk that is older than it was",
            options.Origin, disk.Log.Index.Last.Sequence - last);
        return disk;
    }
}
