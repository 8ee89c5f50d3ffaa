namespace ClusterActors.Gateway.Ending;

/// <summary>What <see cref="EndState"/> has decided about an event.</summary>
/// <param name="Next">The new state.</param>
/// <param name="Deadline">The time until the new deadline, whose reason <paramref name="Next"/> names; null to keep the current one.</param>
/// <param name="Effects">What the actor does then, in this order.</param>
internal readonly record struct EndStep(EndState Next, TimeSpan? Deadline, EndEffect[] Effects);

/// <summary>What a client's dispatcher and transport report at the time of an event.</summary>
/// <param name="CanCancel">Whether the handler is asynchronous, so that its calls can be cancelled.</param>
/// <param name="IsInCall">Whether a call is running or waiting.</param>
/// <param name="DropsOutput">Whether a send has failed.</param>
/// <param name="IsInputEnded">Whether all input has been read.</param>
internal readonly record struct EndFacts(bool CanCancel, bool IsInCall, bool DropsOutput, bool IsInputEnded)
{
    /// <summary>Whether a message that was read is not handled yet, or has failed or been skipped.</summary>
    public bool OwesMessages { get; init; }

    /// <summary>Whether the running call is a stream to the client, which only its cancellation ends.</summary>
    public bool IsStreaming { get; init; }

    /// <summary>How long a call may have to wait for a failover.</summary>
    public TimeSpan FailoverTime { get; init; }
}

/// <summary>An action that <see cref="EndState"/> requests from the actor of a connection.</summary>
internal enum EndEffect
{
    CancelDeadline,
    WriteLateRefusal,
    CloseWithoutFrame,

    /// <summary>Sends the close frame and closes, even if calls are running.</summary>
    Close,

    /// <summary>Ends the connection as reset by the peer, which also cancels the calls.</summary>
    Disconnect,
    PauseReading,
    Ping,
    ShortenIdleLimit,
    RestoreIdleLimit,
    BeginTcpProbe,
    EndTcpProbe,
    ReportLost,

    /// <summary>Has a client's dispatcher report each completed call, so that the next one can get its own grace period.</summary>
    ReportEachCall,

    /// <summary>Cancels the token of a client's running and later calls.</summary>
    CancelCalls,

    /// <summary>Logs that a client's unread messages may be skipped.</summary>
    LogBacklogCut,

    /// <summary>Logs that messages before a client's close frame were not handled in time.</summary>
    LogDropped,
}
