namespace ClusterActors.Rooms.Watching;

/// <summary>Lets the patches of one <see cref="WakeUpPass"/> share the operations for a large part that their views have in common.</summary>
/// <remarks>
/// Those operations depend only on the part's path, its old and new bytes, and whether the reader takes splices. All are compared in full,
/// so a reader gets the same patch as without the cache, and nothing of another view. The cache belongs to one thread, until it is disposed.
/// </remarks>
internal sealed class DiffCache : IDisposable
{
    private sealed record Entry(JsonSlice Before, JsonSlice After, List<PatchOperation> Operations);

    /// <summary>A smaller part is cheap to compare again.</summary>
    public const int MinBytes = 512;

    // A pass reaches JsonDiff through the continuations of its watchers, which take no argument.
    [ThreadStatic]
    private static DiffCache? _current;

    private Dictionary<(string Path, bool Splices), Entry>? _lastByPath;

    private DiffCache()
    {
    }

    /// <summary>The cache of this thread; <see langword="null"/> outside a pass.</summary>
    public static DiffCache? Current => _current;

    /// <summary>How often <see cref="Find"/> has returned operations.</summary>
    public int Hits { get; private set; }

    /// <summary>Gives this thread an empty cache.</summary>
    public static DiffCache Begin() => _current = new DiffCache();

    /// <summary>Returns the operations for a change, if it equals the last one at its path.</summary>
    public List<PatchOperation>? Find((string Path, bool Splices) key, JsonSlice before, JsonSlice after)
    {
        if (_lastByPath?.GetValueOrDefault(key) is not { } last || !last.After.Equals(after) || !last.Before.Equals(before))
            return null;
        Hits++;
        return last.Operations;
    }

    public void Store((string Path, bool Splices) key, JsonSlice before, JsonSlice after, List<PatchOperation> operations) =>
        (_lastByPath ??= [])[key] = new Entry(before, after, operations);

    public void Dispose() => _current = null;
}
