namespace ClusterActors.SignalR.Client;

/// <summary>Whether the views and histories of a connection are up to date.</summary>
public enum LiveState
{
    /// <summary>The connection or a stream is being opened, for the first time or after a failure.</summary>
    Reconnecting,

    /// <summary>The connection and all its streams work.</summary>
    Live,

    /// <summary>The server has denied the connection or a stream, or the connection is closed. Waiting alone does not help.</summary>
    Refused,
}

/// <summary>The status of a connection and of all its watches and follows.</summary>
/// <param name="State">The worst state among them.</param>
/// <param name="Error">The reason, if one is known. For an expired login, it is an <see cref="HttpRequestException"/> with the status 401.</param>
public sealed record LiveStatus(LiveState State, Exception? Error = null)
{
    internal static LiveStatus Live { get; } = new(LiveState.Live);

    internal static LiveStatus Opening { get; } = new(LiveState.Reconnecting);
}
