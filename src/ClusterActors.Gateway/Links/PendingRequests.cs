using System.Collections.Immutable;

namespace ClusterActors.Gateway.Links;

/// <summary>Requests to other servers that are waiting for replies, in the order in which they were sent.</summary>
/// <param name="Capacity">The maximum number of pending requests.</param>
/// <typeparam name="T">The state stored for each request.</typeparam>
internal sealed record PendingRequests<T>(int Capacity)
    where T : class
{
    private ImmutableSortedDictionary<long, (T Request, TimeSpan Due)> Open { get; init; } = ImmutableSortedDictionary<long, (T Request, TimeSpan Due)>.Empty;

    public bool IsEmpty => Open.IsEmpty;

    public bool IsFull => Open.Count >= Capacity;

    /// <summary>The deadline of the oldest request. Throws if there is none.</summary>
    public TimeSpan NextDue => Open.First().Value.Due;

    /// <summary>
    /// Adds a request with its deadline. <paramref name="number"/> identifies the reply and must be higher than all earlier
    /// ones.
    /// </summary>
    public PendingRequests<T> Add(long number, T request, TimeSpan due) => this with { Open = Open.Add(number, (request, due)) };

    /// <summary>Removes and returns the request that a reply belongs to. The request is null if it is not pending.</summary>
    public (PendingRequests<T> Others, T? Request) Complete(long number) =>
        Open.TryGetValue(number, out var open) ? (this with { Open = Open.Remove(number) }, open.Request) : (this, null);

    /// <summary>Removes and returns the requests that have timed out. <see cref="TimeSpan.MaxValue"/> removes all.</summary>
    public (PendingRequests<T> Others, ImmutableArray<T> Late) Expire(TimeSpan now)
    {
        var late = Open.Where(open => open.Value.Due <= now).ToImmutableArray();
        return late.IsEmpty ? (this, []) : (this with { Open = Open.RemoveRange(late.Select(open => open.Key)) }, [.. late.Select(open => open.Value.Request)]);
    }
}
