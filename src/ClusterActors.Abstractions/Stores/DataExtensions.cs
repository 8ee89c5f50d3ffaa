using System.Text;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Actors.Data;

/// <summary>Text access to a worker's local store, for example <c>host.Data.PutAsync("user/5", "Bo")</c>.</summary>
/// <remarks>The store is local to the worker: handlers on other workers do not see its entries.</remarks>
public static class DataExtensions
{
    private sealed class Outcome : IDataWaiter
    {
        // The handler's continuation must not run on the store's thread.
        private readonly TaskCompletionSource<DataOutcome> _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<DataOutcome> Task => _outcome.Task;

        public void Told(in DataOutcome outcome) => _outcome.TrySetResult(outcome);
    }

    private sealed class Watcher(byte[] prefix, Action<string, string?> changed) : IDataListener
    {
        public void Changed(in DataChange change)
        {
            if (change.Key.StartsWith(prefix))
                changed(Encoding.UTF8.GetString(change.Key), change.Kind == DataChangeKind.Put ? Encoding.UTF8.GetString(change.Value) : null);
        }

        public void Ended(string why)
        {
        }
    }

    /// <summary>
    /// Reads UTF-8 text from this worker's local store. May block on the disk, so do not call it on an event loop.
    /// </summary>
    /// <returns>The text, or <see langword="null"/> if the key does not exist or has expired.</returns>
    /// <exception cref="DataUnavailableException">The store is unavailable.</exception>
    public static string? Read(this IDataStore store, string key)
    {
        ArgumentNullException.ThrowIfNull(store);
        var read = store.Get(Encoding.UTF8.GetBytes(key));
        return read.Refusal is { } refusal
            ? throw new DataUnavailableException(refusal)
            : read.Entry is { } entry ? Encoding.UTF8.GetString(entry.Value.Span) : null;
    }

    /// <summary>
    /// Lists keys of this worker's local store in byte order. May block on the disk, so do not call it on an event loop.
    /// </summary>
    /// <param name="store">The store.</param>
    /// <param name="prefix">The key prefix; empty for all keys.</param>
    /// <param name="after">Lists only keys after this one. Pass the last key of the previous page.</param>
    /// <param name="limit">Maximum number of keys, 1-1,000.</param>
    /// <exception cref="DataUnavailableException">The store is unavailable.</exception>
    public static IReadOnlyList<string> Keys(this IDataStore store, string prefix = "", string after = "", int limit = DataLimits.MaxListed)
    {
        ArgumentNullException.ThrowIfNull(store);
        var listing = store.List(new DataRange(Encoding.UTF8.GetBytes(prefix), Encoding.UTF8.GetBytes(after), limit, DataLimits.MaxListedBytes));
        return listing.Refusal is { } refusal
            ? throw new DataUnavailableException(refusal)
            : [.. listing.Keys.Select(key => Encoding.UTF8.GetString(key.Span))];
    }

    /// <summary>Creates or replaces a text entry in this worker's local store. A worker thread may block on the task.</summary>
    /// <param name="store">The store.</param>
    /// <param name="key">The key, 1-1,024 bytes in UTF-8.</param>
    /// <param name="value">The value, up to 1 MiB in UTF-8.</param>
    /// <param name="lifetime">Time to live, 1 s to 10 years. By default the entry does not expire.</param>
    /// <returns>The outcome, once the write is durable. Check its result: a refusal does not throw.</returns>
    /// <exception cref="ArgumentException">The key is empty, or the key or value is too long.</exception>
    public static Task<DataOutcome> PutAsync(this IDataStore store, string key, string value, TimeSpan? lifetime = null) =>
        WriteAsync(store, new DataWrite(DataWriteKind.Put, KeyOf(key), ValueOf(value), EntryCondition.Any, lifetime));

    /// <summary>Removes an entry from this worker's local store.</summary>
    /// <returns>The outcome, once the removal is durable; <see cref="DataResult.NotFound"/> if the key does not exist.</returns>
    public static Task<DataOutcome> RemoveAsync(this IDataStore store, string key) =>
        WriteAsync(store, new DataWrite(DataWriteKind.Remove, KeyOf(key), default, EntryCondition.Any, null));

    /// <summary>Reports every later change to this worker's local store, by any writer, until the node stops.</summary>
    /// <param name="store">The store.</param>
    /// <param name="prefix">The key prefix; empty for all keys.</param>
    /// <param name="changed">Receives the key and the new value, or <see langword="null"/> if the entry was removed or
    /// expired. It runs on the store's thread and must not block or throw.</param>
    public static void Watch(this IDataStore store, string prefix, Action<string, string?> changed)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(changed);
        store.Listen(new Watcher(Encoding.UTF8.GetBytes(prefix), changed));
    }

    internal static byte[] KeyOf(string key) => Encoding.UTF8.GetBytes(key) is { Length: > 0 and <= DataLimits.MaxKeyBytes } bytes
        ? bytes
        : throw new ArgumentException($"A key must have 1-{DataLimits.MaxKeyBytes} bytes of UTF-8.", nameof(key));

    private static byte[] ValueOf(string value) => Encoding.UTF8.GetBytes(value) is { Length: <= DataLimits.MaxValueBytes } bytes
        ? bytes
        : throw new ArgumentException($"A value must have at most {DataLimits.MaxValueBytes} bytes of UTF-8.", nameof(value));

    internal static Task<DataOutcome> WriteAsync(IDataStore store, DataWrite write)
    {
        ArgumentNullException.ThrowIfNull(store);
        var outcome = new Outcome();
        store.Write(write, outcome);
        return outcome.Task;
    }
}
