using ClusterActors.Protocol;

namespace ClusterActors.Web.Http;

/// <summary>
/// Delays replies to wrong secrets, longer after each recent failure. A correct secret is never delayed. Immutable.
/// </summary>
/// <param name="Count">The number of recent failures.</param>
/// <param name="Last">The time of the latest one.</param>
internal sealed record SignInBackoff(int Count, DateTimeOffset Last)
{
    public static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(5);

    /// <summary>The count is reset after this time without a failure.</summary>
    public static readonly TimeSpan ResetAfter = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(100);

    public static SignInBackoff None { get; } = new(0, DateTimeOffset.MinValue);

    public SignInBackoff Add(DateTimeOffset now) => new(now - Last > ResetAfter ? 1 : Count + 1, now);

    /// <summary>The delay for the latest failure.</summary>
    public TimeSpan Wait => Backoff.Pause(MinDelay, MaxDelay, Count - 1);
}
