namespace ClusterActors.Store.Log;

/// <summary>
/// A log operation failed: the disk is full or failing, or access is denied. After a failed change the log is read-only, and
/// every further change throws this exception again. Its index stays valid, and a restart recovers what is on disk.
/// </summary>
internal class LogFailedException : IOException
{
    /// <param name="operation">What failed, as a verb: <c>write</c>, <c>create</c>, ...</param>
    /// <param name="path">The file or directory.</param>
    /// <param name="cause">The underlying error.</param>
    public LogFailedException(string operation, string path, Exception cause)
        : base($"cannot {operation} {path}: {cause?.Message}", cause)
    {
        Operation = operation;
        FilePath = path;
    }

    /// <summary>What failed, as a verb.</summary>
    public string Operation { get; }

    /// <summary>The file or directory.</summary>
    public string FilePath { get; }
}

/// <summary>A log that was intact at opening has become corrupt.</summary>
/// <param name="damage">The location and kind of the damage.</param>
internal sealed class LogDamagedException(LogDamage damage) : Exception(damage?.ToString())
{
    /// <summary>The location and kind of the damage.</summary>
    public LogDamage Damage { get; } = damage!;
}

/// <summary>A location where durable log data is corrupt or missing. It is repaired from a replica and never truncated.</summary>
/// <param name="FilePath">The file.</param>
/// <param name="Offset">The byte offset in the file.</param>
/// <param name="Reason">A human-readable description.</param>
internal sealed record LogDamage(string FilePath, long Offset, string Reason)
{
    /// <summary>Returns a human-readable description.</summary>
    public override string ToString() => $"{FilePath} is damaged at byte {Offset}: {Reason}";
}

/// <summary>
/// A new segment could not be created, usually because the disk is full. Nothing of the batch was written. Unlike after
/// other failures, the log stays writable.
/// </summary>
/// <param name="path">The file.</param>
/// <param name="cause">The underlying error.</param>
internal sealed class LogNoRoomException(string path, Exception cause) : LogFailedException("create", path, cause);

/// <summary>
/// A sync failed. It is never retried: the operating system may have dropped the pages that it could not write, so a second
/// sync could succeed without them.
/// </summary>
/// <param name="path">The file or directory.</param>
/// <param name="cause">The underlying error.</param>
internal sealed class LogSyncException(string path, Exception cause) : LogFailedException("sync", path, cause);
