namespace ClusterActors.Rooms.Watching;

/// <summary>A watch of a view, before it is read.</summary>
internal interface IRoomStream
{
    /// <summary>Promises that its reader does not block. It then needs no work item for each change (<see cref="WakeUpPass"/>).</summary>
    void ResumeInline();
}

/// <inheritdoc cref="IRoomStream"/>
/// <param name="read">Returns the items for one reader, who waits for them with the given watcher.</param>
internal sealed class RoomStream<T>(Func<Watcher, IAsyncEnumerable<T>> read) : IAsyncEnumerable<T>, IRoomStream
{
    private bool _resumesInline;

    /// <summary>Returns the same stream as a <see cref="VersionedWatch"/> of a page; <see langword="null"/> unless its items are changes.</summary>
    public Func<VersionedWatches, RoomStream<T>>? WithVersions { get; init; }

    public void ResumeInline() => _resumesInline = true;

    public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
        read(new Watcher(_resumesInline)).GetAsyncEnumerator(cancellationToken);
}
