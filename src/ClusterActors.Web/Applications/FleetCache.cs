using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using ClusterActors.Actors.Data;
using ClusterActors.Core.Logs;
using ClusterActors.Protocol.Data;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Logging;

namespace ClusterActors.Web.Applications;

/// <summary>An <see cref="IDistributedCache"/> in the fleet store. An entry holds its <see cref="Expiry"/>, followed by the value.</summary>
internal sealed class FleetCache(IFleetStore store, TimeProvider time, ILogger<FleetCache> log) : IDistributedCache
{
    /// <summary>When an entry expires, in Unix milliseconds. The store's own expiry only frees the space, because it is at least 1 s.</summary>
    /// <param name="At">The current expiry.</param>
    /// <param name="Latest">The absolute expiry.</param>
    /// <param name="Sliding">The sliding period; 0 for none.</param>
    private readonly record struct Expiry(long At, long Latest, long Sliding)
    {
        public const int Bytes = 3 * sizeof(long);

        public static Expiry Read(ReadOnlySpan<byte> entry) => new(
            BinaryPrimitives.ReadInt64LittleEndian(entry),
            BinaryPrimitives.ReadInt64LittleEndian(entry[8..]),
            BinaryPrimitives.ReadInt64LittleEndian(entry[16..]));

        // A renewal rewrites the entry on its replicas. It adds a margin, within which further reads need none.
        public Expiry Renew(long now) => this with { At = Sliding == 0 ? Latest : Math.Min(Latest, now + Sliding + Math.Min(Sliding / 10, MaxMarginMs)) };

        public bool NeedsRenewal(long now) => At < Math.Min(Latest, now + Sliding);

        public TimeSpan? LifetimeFrom(long now) => At - now > DataLimits.MaxExpirySeconds * 1000L ? null : TimeSpan.FromMilliseconds(Math.Max(At - now, 1000));

        public byte[] Prepend(ReadOnlySpan<byte> value)
        {
            var entry = new byte[Bytes + value.Length];
            BinaryPrimitives.WriteInt64LittleEndian(entry, At);
            BinaryPrimitives.WriteInt64LittleEndian(entry.AsSpan(8), Latest);
            BinaryPrimitives.WriteInt64LittleEndian(entry.AsSpan(16), Sliding);
            value.CopyTo(entry.AsSpan(Bytes));
            return entry;
        }
    }

    public const int MaxValueBytes = DataLimits.MaxValueBytes - Expiry.Bytes;

    private const long MaxMarginMs = 60_000;

    private static readonly TimeSpan ReadRenewalTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _warningLock = new();
    private long _nextWarningAt;

    private long Now => time.GetUtcNow().ToUnixTimeMilliseconds();

    public byte[]? Get(string key) => Blocking.Wait(GetAsync(key));

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) => Blocking.Wait(SetAsync(key, value, options));

    public void Refresh(string key) => Blocking.Wait(RefreshAsync(key));

    public void Remove(string key) => Blocking.Wait(RemoveAsync(key));

    /// <summary>Returns the value even if the store cannot renew its sliding expiry, as on a full disk.</summary>
    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default)
    {
        var name = NameOf(key);
        if (await ReadAsync(name, token).ConfigureAwait(false) is not { } entry)
            return null;
        if (NeedsRenewal(entry))
            await TryRenewAsync(name, entry, token).ConfigureAwait(false);
        return entry.Value[Expiry.Bytes..].ToArray();
    }

    public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(value);
        ArgumentNullException.ThrowIfNull(options);
        if (value.Length > MaxValueBytes)
            throw new ArgumentException(
                $"The value has {value.Length} bytes, and the cache stores at most {MaxValueBytes}. Compress or split it.", nameof(value));
        var now = Now;
        var absolute = options.AbsoluteExpiration?.ToUnixTimeMilliseconds() ?? long.MaxValue;
        if (absolute <= now)
            throw new ArgumentOutOfRangeException(nameof(options), options.AbsoluteExpiration, "The absolute expiration must be in the future.");
        var latest = Math.Min(absolute, now + MillisecondsOf(options.AbsoluteExpirationRelativeToNow) ?? long.MaxValue);
        var expiry = new Expiry(0, latest, MillisecondsOf(options.SlidingExpiration) ?? 0).Renew(now);
        return store.PutAsync(NameOf(key), expiry.Prepend(value), expiry.LifetimeFrom(now), token);
    }

    public async Task RefreshAsync(string key, CancellationToken token = default)
    {
        var name = NameOf(key);
        if (await ReadAsync(name, token).ConfigureAwait(false) is { } entry && NeedsRenewal(entry))
            await RenewAsync(name, entry, token).ConfigureAwait(false);
    }

    public Task RemoveAsync(string key, CancellationToken token = default) => store.RemoveAsync(NameOf(key), token);

    private static long? MillisecondsOf(TimeSpan? period) => period is { } given ? (long)Math.Ceiling(given.TotalMilliseconds) : null;

    // A cache key can be empty, long or invalid Unicode, and its braces must not select a partition.
    private static string NameOf(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return $"$aspnet/cache/{Convert.ToHexStringLower(SHA256.HashData(MemoryMarshal.AsBytes(key.AsSpan())))}";
    }

    private async Task<DataEntry?> ReadAsync(string name, CancellationToken token) =>
        await store.GetAsync(name, token).ConfigureAwait(false) is { } entry && Expiry.Read(entry.Value.Span).At > Now ? entry : null;

    private bool NeedsRenewal(DataEntry entry) => Expiry.Read(entry.Value.Span).NeedsRenewal(Now);

    // If the condition fails, another caller has renewed, replaced or removed the entry.
    private Task<EntryVersion?> RenewAsync(string name, DataEntry entry, CancellationToken token)
    {
        var now = Now;
        var renewed = Expiry.Read(entry.Value.Span).Renew(now);
        return store.TryPutAsync(name, renewed.Prepend(entry.Value.Span[Expiry.Bytes..]), entry.Version, renewed.LifetimeFrom(now), token);
    }

    private async Task TryRenewAsync(string name, DataEntry entry, CancellationToken token)
    {
        // A slow renewal continues after the read has returned.
        await RenewOrWarnAsync().WaitAsync(ReadRenewalTimeout, time, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        token.ThrowIfCancellationRequested();

        async Task RenewOrWarnAsync()
        {
            try
            {
                await RenewAsync(name, entry, CancellationToken.None).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                Warn(failure);
            }
        }
    }

    private void Warn(Exception failure)
    {
        var now = Now;
        lock (_warningLock)
        {
            if (now < _nextWarningAt)
                return;
            _nextWarningAt = now + (long)LogThrottle.Interval.TotalMilliseconds;
        }

        log.LogWarning("Cannot renew the sliding expiry of a cache entry, so entries that are in use can expire: {Reason}", failure.Message);
    }
}
