using System.Runtime.CompilerServices;
using System.Text;
using System.Threading.Channels;
using ClusterActors.Actors.Data;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Sessions;

namespace ClusterActors.FleetStore.Routing;

/// <summary>The <see cref="IFleetStore"/> of a node. It checks arguments, and turns responses into results and exceptions.</summary>
/// <remarks>The way of a write is in docs/contribute/source-map.md, "Paths through the code".</remarks>
internal sealed class FleetStoreService(
    StoreRouter router, bool hasReservedKeys = false, bool failsFast = false, ReserveUse reserve = ReserveUse.None, bool borrows = false)
    : IFleetStore, IHasReservedKeys, IHasReserve, IBorrowsValues
{
    /// <summary>Queues the changes of one watch. When the reader falls too far behind, a reset replaces what does not fit.</summary>
    private sealed class Watcher(StoreRouter router, bool hasReservedKeys) : IStoreWatcher
    {
        private const int MaxChanges = 10_000;
        private const long MaxBytes = 16 << 20;

        // Null stands for a reset. The extra place is for it.
        private readonly Channel<StoreResponse?> _changes = Channel.CreateBounded<StoreResponse?>(MaxChanges + 1);
        private volatile bool _isResetQueued;
        private volatile string? _interruption;
        private long _bytes;

        /// <summary>Why changes do not arrive; null while they do.</summary>
        public string? Interruption => _interruption;

        public void Changed(byte[] name, StoreResponse change)
        {
            if (!hasReservedKeys && ReservedKeys.Contains(change.Key.Span))
                return;

            // The reader has yet to take the reset, and reads the current entries after that.
            if (_isResetQueued)
                return;
            if (_changes.Reader.Count >= MaxChanges || Volatile.Read(ref _bytes) > MaxBytes)
            {
                router.Resets++;
                Reset(name, _interruption);
                return;
            }

            Interlocked.Add(ref _bytes, change.Value.Length);
            _changes.Writer.TryWrite(change);
        }

        public void Reset(byte[] name, string? interruption)
        {
            _interruption = interruption;
            Interlocked.MemoryBarrier();
            if (_isResetQueued)
                return;
            _isResetQueued = true;
            _changes.Writer.TryWrite(null);
        }

        public void Ended(string reason) => _changes.Writer.TryComplete(new FleetStoreException(DataCode.Unavailable, $"The watch has ended: {reason}."));

        public async IAsyncEnumerable<StoreResponse?> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
        {
            await foreach (var change in _changes.Reader.ReadAllAsync(cancellation).ConfigureAwait(false))
            {
                if (change is null)
                    _isResetQueued = false;
                Interlocked.Add(ref _bytes, -change?.Value.Length ?? 0);
                yield return change;
            }
        }
    }

    // A lone surrogate would otherwise become U+FFFD, and two different keys the same one.
    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Returns a view whose calls do not wait for the end of a database's outage, for callers that block a thread.</summary>
    public static IFleetStore FailingFast(IFleetStore store) => store is FleetStoreService own ? own.FailingFast() : store;

    public IFleetStore WithReservedKeys() => new FleetStoreService(router, hasReservedKeys: true, failsFast, reserve, borrows);

    public IFleetStore Using(ReserveUse use) => new FleetStoreService(router, hasReservedKeys, failsFast, use, borrows);

    public IFleetStore Borrowing() => new FleetStoreService(router, hasReservedKeys, failsFast, reserve, borrows: true);

    public async Task<DataEntry?> GetAsync(string key, CancellationToken cancellation = default) =>
        await CallAsync(Request(StoreOperation.Get, key), cancellation).ConfigureAwait(false) is { Status: StoreStatus.Done } found ? EntryOf(found) : null;

    public async Task<EntryVersion> PutAsync(string key, ReadOnlyMemory<byte> value, TimeSpan? lifetime, CancellationToken cancellation = default) =>
        (await CallAsync(Put(key, value, EntryCondition.Any, lifetime), cancellation).ConfigureAwait(false)).Version!.Value;

    public async Task<EntryVersion?> TryPutAsync(
        string key, ReadOnlyMemory<byte> value, EntryVersion? expected, TimeSpan? lifetime, CancellationToken cancellation = default)
    {
        var request = Put(key, value, expected is { } version ? EntryCondition.Of(version) : EntryCondition.Absent, lifetime);
        return await CallAsync(request, cancellation).ConfigureAwait(false) is { Status: StoreStatus.Done } written ? written.Version : null;
    }

    public async Task<bool> RemoveAsync(string key, CancellationToken cancellation = default) =>
        (await CallAsync(Request(StoreOperation.Remove, key), cancellation).ConfigureAwait(false)).Status == StoreStatus.Done;

    public async Task<bool> TryRemoveAsync(string key, EntryVersion expected, CancellationToken cancellation = default) =>
        (await CallAsync(
            Request(StoreOperation.Remove, key) with { Condition = EntryCondition.Of(expected) },
            cancellation).ConfigureAwait(false)).Status == StoreStatus.Done;

    public async Task<long> AddAsync(string key, long amount, TimeSpan? lifetime, CancellationToken cancellation = default) =>
        (await CallAsync(
            Request(StoreOperation.Add, key) with { Number = amount, LifetimeMs = MillisecondsOf(lifetime) }, cancellation).ConfigureAwait(false)).Number;

    public IAsyncEnumerable<KeyValuePair<string, DataEntry>> ListAsync(string prefix, string after, CancellationToken cancellation = default)
    {
        var request = new StoreRequest(0, StoreOperation.ListEntries, 0, KeyOf(prefix, min: 0))
        {
            Value = BytesOf(after, min: 0),
            Number = DataLimits.DefaultListed,
        };
        return (hasReservedKeys ? StoreListing.MergeAsync(router, request, cancellation) : ReservedKeys.ListOthersAsync(router, request, cancellation))
            .Select(item => KeyValuePair.Create(Encoding.UTF8.GetString(item.Key.Span), EntryOf(item)));
    }

    public IAsyncEnumerable<StoreChange> WatchAsync(string prefix, CancellationToken cancellation = default) =>
        WatchAsync(WatchTable.NameOf(KeyOf(prefix, min: 0), isPrefix: true), new StoreChange(StoreChangeKind.Reset, prefix, default, default), cancellation);

    private async IAsyncEnumerable<StoreChange> WatchAsync(byte[] name, StoreChange reset, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var watcher = new Watcher(router, hasReservedKeys);
        try
        {
            Check(await router.CallAsync(new WatchCall(name, watcher), cancellation).ConfigureAwait(false), name.AsMemory(1));
            yield return reset;
            await foreach (var change in watcher.ReadAsync(cancellation).ConfigureAwait(false))
            {
                yield return change is null
                    ? reset with { Interruption = watcher.Interruption }
                    : new StoreChange(KindOf(change.Status), Encoding.UTF8.GetString(change.Key.Span), change.Value.ToArray(), change.Version!.Value);
            }
        }
        finally
        {
            router.Unwatch(name, watcher);
        }
    }

    private static StoreChangeKind KindOf(StoreStatus status) => status switch
    {
        StoreStatus.WasPut => StoreChangeKind.Put,
        StoreStatus.WasRemoved => StoreChangeKind.Removed,
        _ => StoreChangeKind.Expired,
    };

    // Copied, because the value is part of a message with many others.
    private static DataEntry EntryOf(StoreResponse response) => new(response.Value.ToArray(), response.Version!.Value) { ExpiresAt = response.Number };

    private StoreRequest Request(StoreOperation operation, string key) => new(0, operation, StoreRequest.AnyPartition, KeyOf(key, min: 1));

    private byte[] KeyOf(string text, int min, [CallerArgumentExpression(nameof(text))] string? name = null)
    {
        var key = BytesOf(text, min, name);
        return hasReservedKeys || !ReservedKeys.Contains(key)
            ? key
            : throw new ArgumentException(
                $"Cannot use {Wording.Quote(text)}, because {ReservedKeys.Rule}. Choose another key. An export can read them with WithReservedKeys().", name);
    }

    private StoreRequest Put(string key, ReadOnlyMemory<byte> value, EntryCondition condition, TimeSpan? lifetime) =>
        value.Length <= DataLimits.MaxValueBytes
            ? Request(StoreOperation.Put, key) with
            {
                Value = borrows ? value : value.ToArray(),
                Condition = condition,
                LifetimeMs = MillisecondsOf(lifetime),
                Number = (long)reserve,
            }
            : throw new ArgumentException($"The value has {value.Length} bytes. The maximum is {DataLimits.MaxValueBytes}.", nameof(value));

    private static byte[] BytesOf(string text, int min, [CallerArgumentExpression(nameof(text))] string? name = null)
    {
        ArgumentNullException.ThrowIfNull(text, name);
        var length = text.Length > DataLimits.MaxKeyBytes ? text.Length : Strict.GetByteCount(text);
        return length >= min && length <= DataLimits.MaxKeyBytes
            ? Strict.GetBytes(text)
            : throw new ArgumentException(
                $"A key or prefix must have {min} to {DataLimits.MaxKeyBytes} bytes of UTF-8, but this one has {(length == 0 ? "none" : "more")}.", name);
    }

    private static long MillisecondsOf(TimeSpan? lifetime) => lifetime switch
    {
        null => 0,
        { TotalSeconds: >= 1 and <= DataLimits.MaxExpirySeconds } time => (long)time.TotalMilliseconds,
        _ => throw new ArgumentOutOfRangeException(nameof(lifetime), lifetime, "A lifetime must be between 1 second and 10 years."),
    };

    private FleetStoreService FailingFast() => new(router, hasReservedKeys, failsFast: true);

    private async Task<StoreResponse> CallAsync(StoreRequest request, CancellationToken cancellation) =>
        Check(await router.CallAsync(new AwaitedCall(request) { FailsFast = failsFast }, cancellation).ConfigureAwait(false), request.Key);

    private static StoreResponse Check(StoreResponse response, ReadOnlyMemory<byte> key) => response.Status switch
    {
        StoreStatus.Done or StoreStatus.NotFound or StoreStatus.Conflict => response,
        StoreStatus.Invalid => throw new InvalidOperationException($"Cannot change the entry {Wording.Quote(key.Span)}: {response.Reason}."),
        StoreStatus.Unknown =>
            throw new FleetStoreException(DataCode.Timeout, $"The write to {Wording.Quote(key.Span)} may or may not have happened: {response.Reason}."),
        _ => throw new FleetStoreException(DataCode.Unavailable, $"Nothing was done for {Wording.Quote(key.Span)}: {response.Reason}."),
    };
}
