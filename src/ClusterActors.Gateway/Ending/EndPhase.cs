namespace ClusterActors.Gateway.Ending;

/// <summary>How far a connection is from its end. <see cref="EndState"/> has the diagram.</summary>
internal enum EndPhase
{
    /// <summary>The handshake is incomplete.</summary>
    Opening,

    Open,

    /// <summary>A close waits for the calls without a deadline, because they block, or because the requester has a time limit of its own.</summary>
    Draining,

    /// <summary>A close waits for the calls until the deadline.</summary>
    DrainingWithLimit,

    /// <summary>The client's socket is gone, and its input has not been read to the end. The calls share one grace period.</summary>
    Gone,

    /// <summary>That grace period is over. The unread input is searched for a close frame, a part at each deadline.</summary>
    Seeking,

    /// <summary>The remaining messages are handled. Each call gets the time that it would get after a close frame has been read.</summary>
    GracePerCall,

    /// <summary>There is no close frame, so the calls are cancelled. The connection waits for them without a deadline.</summary>
    Cancelled,
}

/// <summary>Whether the peer has responded lately. It changes independently of the <see cref="EndPhase"/>.</summary>
internal enum Liveness
{
    Active,

    /// <summary>The peer was idle and has been pinged.</summary>
    Pinged,

    /// <summary>The peer's slot is needed, so it is pinged after a shorter silence.</summary>
    Probed,

    /// <summary>The peer has been pinged, and has only the time of a probe to respond.</summary>
    ProbePinged,

    /// <summary>The peer's slot is needed. It must not be pinged, so TCP keep-alive checks its host.</summary>
    ProbedByTcp,

    /// <summary>The peer did not respond in time.</summary>
    Lost,
}

/// <summary>What a connection's deadline limits.</summary>
internal enum DeadlineReason
{
    /// <summary>Nothing. A deadline that remains from an answered ping is ignored.</summary>
    None,
    Handshake,
    Pong,
    ProbePong,
    TcpProbe,

    /// <summary>The wait of a close for the calls.</summary>
    CloseLimit,

    /// <summary>The time until the unread input of a gone client is searched.</summary>
    CloseFrameSearch,

    /// <summary>One call for a gone client.</summary>
    CallGrace,
}
