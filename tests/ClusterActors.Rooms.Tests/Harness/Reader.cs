using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

/// <summary>Reads a watch item by item, with a deadline for each.</summary>
internal sealed class Reader<T> : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly IAsyncEnumerator<T> _items;
    private Task<bool> _next = Task.FromResult(true);

    public Reader(IAsyncEnumerable<T> items) => _items = items.GetAsyncEnumerator(_stop.Token);

    public async Task<T> NextAsync()
    {
        Assert.True(await (_next = _items.MoveNextAsync().AsTask()).WaitAsync(Eventually.Limit), "The watch has ended.");
        return _items.Current;
    }

    public async Task<T> UntilAsync(Func<T, bool> condition)
    {
        while (!condition(await NextAsync()))
        {
            // A watch may give any of the values on the way.
        }

        return _items.Current;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await ((Task)_next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _items.DisposeAsync();
        _stop.Dispose();
    }
}

internal static class Readers
{
    public static Reader<T> Read<T>(this IAsyncEnumerable<T> items) => new(items);
}
