using ClusterActors.Core.Telemetry;
using ClusterActors.Protocol.Frames;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Worker.Clients;

/// <summary>Why the connection of a client ended.</summary>
internal static class ClientCloseReasons
{
    /// <summary>Returns the counter for a closed connection.</summary>
    /// <param name="end">The reason from the transport; null if the actor stopped by itself.</param>
    /// <param name="code">The code that this side closed with, if it did.</param>
    /// <param name="hasPeerClosed">Whether the client sent a close frame.</param>
    /// <param name="isLost">Whether it did not answer a ping.</param>
    public static ClientCount CountOf(ConnectionEnd? end, int? code, bool hasPeerClosed, bool isLost) => (end, code) switch
    {
        _ when isLost => ClientCount.ClosedIdle,
        (ConnectionEnd.SlowConsumer, _) => ClientCount.ClosedSlow,
        (ConnectionEnd.Evicted, _) or (_, CloseCode.TryAgainLater) => ClientCount.ClosedForMemory,
        (_, CloseCode.MessageGap) => ClientCount.ClosedForGap,
        (_, CloseCode.Normal) => ClientCount.ClosedByHandler,
        (_, CloseCode.GoingAway) => ClientCount.ClosedLeaving,
        (_, CloseCode.InternalError) => ClientCount.ClosedForFailure,
        (_, CloseCode.PolicyViolation) => ClientCount.ClosedByPolicy,
        (_, not null) => ClientCount.ClosedForViolation,
        _ when hasPeerClosed => ClientCount.ClosedByClient,
        (ConnectionEnd.EndOfStream, _) => ClientCount.ClosedByClient,
        (null, _) => ClientCount.ClosedLeaving,
        _ => ClientCount.ClosedLost,
    };
}
