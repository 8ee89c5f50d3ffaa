namespace ClusterActors.RoomSimulation.Tests.Checks;

/// <summary>A situation that a check needs in order to find anything. A search fails if none of its seeds has reached one of them.</summary>
internal enum RarePath
{
    /// <summary>A write of a record has found another version.</summary>
    FencedWrite,

    /// <summary>A room's code has run on an instance that no longer has the room.</summary>
    TwoObjectsOfARoom,

    /// <summary>An instance without a lease was asked to read a room that it still had in memory.</summary>
    ReadWithoutLease,

    /// <summary>A write of a record has taken effect, although its sender got a timeout.</summary>
    CommitAfterTimeout,

    SeveralRunsInOneWrite,

    /// <summary>A call has got <c>Retry</c> after it had run.</summary>
    DroppedRun,

    /// <summary>A record was sent while a segment of its keys was in flight.</summary>
    KeysInFlightAtCommit,

    /// <summary>A record has named a segment of keys that was written for the same commit.</summary>
    CommitWaitsForKeys,

    /// <summary>The entries of a history's segment have found another version than that of their claim.</summary>
    FencedSegment,

    /// <summary>The same for a segment of rows.</summary>
    FencedRows,

    MergedRuns,
    RunOfSeveralSegments,

    /// <summary>A backup that was taken during a flush, a merge or a removal has been restored.</summary>
    RestoreOfCompaction,

    /// <summary>A read of a history has succeeded, and its user has lost its access meanwhile.</summary>
    RemovalDuringRead,

    /// <summary>A record has only the mark of a call, in place of its reply.</summary>
    Mark,

    /// <summary>A caller that was still waiting has got a mark, and has made its call anew.</summary>
    RestartedCall,

    /// <summary>A retry has made another inner call than an earlier run.</summary>
    DivergedRetry,

    /// <summary>A run has undone an inner call before it failed.</summary>
    UndoneCall,

    /// <summary>A retry has branched on a read, after one of the branches had taken effect.</summary>
    RepeatedBranch,

    /// <summary>A retry has chosen its target anew, after one of the targets had changed.</summary>
    OtherTarget,

    /// <summary>An alarm has made an inner call again that had taken effect.</summary>
    RepeatedCallOfAlarm,

    /// <summary>A command that needs an existing room was sent again after it had taken effect, and its room was deleted by then.</summary>
    RetryAfterDeletion,

    /// <summary>A page has learnt that a command has not happened, although no room has refused it.</summary>
    ProvenFailure,

    ReportedGap,
    SuspectAlarm,
    SuspectCall,
    FailedJob,
    RepeatedJob,
    SetAsideCall,

    /// <summary>An instance has removed a projection's marker that another one had added.</summary>
    MarkerTakenOver,

    RemovedCanary,
    Restore,
}
