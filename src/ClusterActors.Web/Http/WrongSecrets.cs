namespace ClusterActors.Web.Http;

/// <summary>
/// Delays replies to wrong secrets, longer after each recent failure. A correct secret is never delayed. Immutable.
/// </summary>
/// <param name="Count">The number of recent failures.</param>
/// <param name="Last">The time of the latest one.</param>
internal sealed record WrongSecrets(int Count, DateTimeOffset Last)
{
    public static readonly TimeSpan Longest = TimeSpan.FromSeconds(5);

    /// <summary>The count is reset after this time without a failure.</summary>
    public static readonly TimeSpan Memory = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(100);

    public static WrongSecrets None { get; } = new(0, DateTimeOffset.MinValue);

    public WrongSecrets Add(DateTimeOffset now) => new(now - Last > Memory ? 1 : Count + 1, now);

    /// <summary>The delay for the latest failure.</summary>
    public TimeSpan Wait => Shortest * Math.Pow(2, Math.Min(Count, 10) - 1) is var wait && wait < Longest ? wait : Longest;
}
