namespace ClusterActors.Protocol;

/// <summary>The pauses between the attempts of an operation that is retried.</summary>
internal static class Backoff
{
    // More doublings than this exceed every limit, and would overflow.
    private const int MaxDoublings = 20;

    /// <summary>Returns a pause that doubles with each earlier failure, up to a limit.</summary>
    public static TimeSpan Pause(TimeSpan first, TimeSpan max, int failures) =>
        first * Math.Pow(2, Math.Min(failures, MaxDoublings)) is var doubled && doubled < max ? doubled : max;

    /// <summary>Returns between half of <see cref="Pause"/> and all of it, so that callers that failed together do not retry together.</summary>
    /// <remarks><paramref name="random"/> is in [0, 1).</remarks>
    public static TimeSpan WithJitter(TimeSpan first, TimeSpan max, int failures, double random) => Pause(first, max, failures) * (0.5 + (random / 2));
}
