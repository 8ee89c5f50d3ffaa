namespace ClusterActors.Store.Entries;

/// <summary>
/// The entries cannot be accessed: the disk is full or failing, another process uses them, or access is denied.
/// </summary>
/// <param name="operation">What failed, as a verb.</param>
/// <param name="directory">The directory of the entries.</param>
/// <param name="inner">The underlying error.</param>
internal sealed class EntriesFailedException(string operation, string directory, Exception inner)
    : IOException($"cannot {operation} the entries in {directory}: {inner?.Message}", inner)
{
    /// <summary>What failed, as a verb.</summary>
    public string Operation { get; } = operation;

    /// <summary>The directory of the entries.</summary>
    public string DirectoryPath { get; } = directory;
}

/// <summary>The entries on disk are corrupt. They must be rebuilt from the log or a replica.</summary>
/// <param name="path">The file, or its directory if the file is unknown.</param>
/// <param name="reason">A human-readable description.</param>
/// <param name="inner">The RocksDB error, or <see langword="null"/>.</param>
internal sealed class EntriesDamagedException(string path, string reason, Exception? inner)
    : Exception($"{path} is damaged: {reason}", inner)
{
    /// <summary>The file, or its directory if the file is unknown.</summary>
    public string FilePath { get; } = path;
}

/// <summary>The native RocksDB library cannot be loaded on this system.</summary>
/// <param name="reason">Names the library and the cause.</param>
internal sealed class EntriesLibraryException(string reason) : IOException(reason);
