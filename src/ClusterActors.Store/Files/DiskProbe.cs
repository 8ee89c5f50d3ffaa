using ClusterActors.Store.Log;

namespace ClusterActors.Store.Files;

/// <summary>Tests that a disk completes writes, by overwriting and syncing one block of a file. One thread at a time.</summary>
/// <param name="directory">An existing directory on the disk.</param>
internal sealed class DiskProbe(string directory) : IDisposable
{
    private const string FileName = "disk-probe";

    private static readonly byte[] Block = new byte[4096];

    private ILogFile? _file;

    /// <summary>Blocks until the disk has stored the block.</summary>
    /// <exception cref="IOException">The disk reported an error.</exception>
    public void Write()
    {
        _file ??= new LogDisk(directory).Create(FileName, Block.Length);
        _file.Write(Block, 0);
        _file.Sync();
    }

    /// <inheritdoc/>
    public void Dispose() => _file?.Dispose();
}
