using System.Runtime.CompilerServices;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.FleetStore.Routing;

/// <summary>The keys that hold rooms, and an application's cache and Data Protection keys. Neither clients nor an injected store reach them.</summary>
internal static class ReservedKeys
{
    public const string Rule = "keys that begin with $rooms/ or $aspnet/ are reserved";

    public static bool Contains(ReadOnlySpan<byte> key) => !PrefixOf(key).IsEmpty;

    /// <summary>Like <see cref="StoreListing.MergeAsync"/>, but skips the reserved keys without reading them all.</summary>
    public static async IAsyncEnumerable<StoreResponse> ListOthersAsync(
        StoreRouter router, StoreRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        for (var next = request; next is not null;)
        {
            var listing = StoreListing.MergeAsync(router, next, cancellation);
            next = null;
            await foreach (var item in listing.ConfigureAwait(false))
            {
                if (Contains(item.Key.Span))
                {
                    // No key has the byte 0xFF, so the next list starts after all keys with this prefix.
                    next = request with { Value = (byte[])[.. PrefixOf(item.Key.Span), byte.MaxValue] };
                    break;
                }

                yield return item;
            }
        }
    }

    private static ReadOnlySpan<byte> PrefixOf(ReadOnlySpan<byte> key) =>
        key.StartsWith("$rooms/"u8) ? "$rooms/"u8 : key.StartsWith("$aspnet/"u8) ? "$aspnet/"u8 : [];
}
