using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Client;

/// <summary>A policy for <c>WithAutomaticReconnect</c> that never gives up. SignalR's default policy stops after four attempts.</summary>
/// <remarks>Each delay is a random part of a window that doubles from 0.5 to 5 seconds, so the clients of a lost instance do not return together.</remarks>
public sealed class RetryForever : IRetryPolicy
{
    /// <inheritdoc/>
    public TimeSpan? NextRetryDelay(RetryContext retryContext)
    {
        ConnectionMonitor.RecordRetry(retryContext);
        return DelayAfter(retryContext.PreviousRetryCount);
    }

    internal static TimeSpan DelayAfter(long failures) => TimeSpan.FromSeconds(Random.Shared.NextDouble() * Math.Min(5, 0.5 * Math.Pow(2, failures)));
}
