using System.Runtime.CompilerServices;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.FleetStore.Routing;

/// <summary>Merges the sorted lists of all partitions into one. It holds one page per partition.</summary>
internal static class StoreListing
{
    private sealed class Cursor(StoreRequest request)
    {
        private StoreRequest _next = request;
        private IReadOnlyList<StoreResponse> _page = [];
        private int _index = -1;
        private bool _hasMore = true;

        public StoreResponse Current => _page[_index];

        public async ValueTask<bool> MoveNextAsync(StoreRouter router, CancellationToken cancellation)
        {
            if (++_index < _page.Count)
                return true;
            if (!_hasMore)
                return false;
            var response = Check(await router.CallAsync(new AwaitedCall(_next), cancellation).ConfigureAwait(false));
            _page = StoreCodec.ReadResponses(response.Value)
                ?? throw new FleetStoreException(DataCode.Unavailable, "The primary has sent a list that cannot be read.");
            (_index, _hasMore) = (0, response.Number != 0);
            if (_page.Count == 0)
                return false;

            // Pages grow, so that a short list reads little and a long one needs few round trips. A primary scans as many entries as were
            // requested, so the limit follows what has fitted into this page.
            _next = _next with
            {
                Value = _page[^1].Key,
                Number = Math.Min(2 * _page.Count, DataLimits.MaxListed),
                PageBytes = Math.Min(2 * _next.PageBytes, PartitionEndpoint.MaxPageBytes),
            };
            return true;
        }
    }

    private const int MinPage = 8;

    private static readonly Comparer<ReadOnlyMemory<byte>> KeyOrder = Comparer<ReadOnlyMemory<byte>>.Create((one, other) =>
        one.Span.SequenceCompareTo(other.Span));

    /// <summary>Lists keys or entries in byte order.</summary>
    /// <param name="router">Sends the requests.</param>
    /// <param name="request">The operation and prefix, the key to start after, and how many items the caller is likely to take.</param>
    /// <param name="cancellation">Ends the enumeration.</param>
    /// <exception cref="FleetStoreException">A partition is unavailable.</exception>
    public static async IAsyncEnumerable<StoreResponse> MergeAsync(
        StoreRouter router, StoreRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var count = (int)Check(await router.CallAsync(new PartitionCountCall(), cancellation).ConfigureAwait(false)).Number;
        int[] partitions = FleetPartitions.OfPrefix(request.Key.Span, count) is { } only ? [only] : [.. Enumerable.Range(0, count)];
        var page = Math.Min((request.Number * 3 / 2 / partitions.Length) + MinPage, DataLimits.MaxListed);
        var first = request with { Number = page, PageBytes = PartitionEndpoint.MaxPageBytes / partitions.Length };
        var cursors = Array.ConvertAll(partitions, partition => new Cursor(first with { Partition = partition }));
        var hasItems = await Task.WhenAll(cursors.Select(cursor => cursor.MoveNextAsync(router, cancellation).AsTask())).ConfigureAwait(false);
        var queue = new PriorityQueue<Cursor, ReadOnlyMemory<byte>>(
            cursors.Where((_, index) => hasItems[index]).Select(cursor => (cursor, cursor.Current.Key)), KeyOrder);
        while (queue.TryDequeue(out var cursor, out _))
        {
            if (cursor.Current.Status == StoreStatus.Done)
                yield return cursor.Current;
            if (await cursor.MoveNextAsync(router, cancellation).ConfigureAwait(false))
                queue.Enqueue(cursor, cursor.Current.Key);
        }
    }

    private static StoreResponse Check(StoreResponse response) =>
        response.Status == StoreStatus.Done
            ? response
            : throw new FleetStoreException(DataCode.Unavailable, $"Cannot list the fleet store: {response.Reason}.");
}
