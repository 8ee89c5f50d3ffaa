namespace ClusterActors.Benchmarks.Application;

/// <summary>What a large state begins with on every stack. Its list is full from the start, so its size stays at about 5 KB of JSON.</summary>
internal static class Catalog
{
    public const int OfferCount = 45;

    public const string Title = "Brass telescope with a tripod";

    // A fixed time, because a room that moves before its first save must keep its view.
    private static readonly DateTimeOffset Opened = DateTimeOffset.UnixEpoch.AddTicks(17_900_000_001_234_567);

    public static string Description { get; } = string.Concat(Enumerable.Repeat("The lenses are clear, and the tube has small dents. ", 10));

    /// <summary>Returns the offers, newest first. Their ids end at 0, so that the id of a bid of 1 is its price.</summary>
    public static IEnumerable<T> Offers<T>(Func<long, string, decimal, DateTimeOffset, T> create) =>
        Enumerable.Range(0, OfferCount).Select(age => create(-age, $"user-{age:0000}@example.com", 0, Opened.AddMinutes(-age)));
}
