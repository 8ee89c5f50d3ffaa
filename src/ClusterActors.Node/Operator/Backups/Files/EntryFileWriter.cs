using System.Security.Cryptography;
using ClusterActors.Store.Files;
using ClusterActors.Store.Log;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>
/// Writes an export file (<see cref="FileHeader"/>) under a temporary name, and renames it once it is complete and flushed.
/// An incomplete file is deleted.
/// </summary>
/// <remarks>Members throw <see cref="IOException"/> if a write fails.</remarks>
internal sealed class EntryFileWriter : IAsyncDisposable
{
    private readonly string _path;
    private readonly FileStream _file;
    private readonly IncrementalHash _storeHash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly IncrementalHash _fleetHash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private FleetFileHeader? _fleet;

    // Everything after this offset belongs to a store that was not ended.
    private long _sealedBytes;

    private EntryFileWriter(string path, FileStream file) => (_path, _file) = (path, file);

    /// <summary>The number of entries written for the current store.</summary>
    public long Count { get; private set; }

    /// <summary>The number of bytes in the file.</summary>
    public long Length => _file.Position;

    /// <summary>The key of the last entry. Empty before the first.</summary>
    public ReadOnlyMemory<byte> LastKey { get; private set; }

    /// <summary>Creates the file.</summary>
    /// <exception cref="IOException">The file already exists or cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static EntryFileWriter Create(string path)
    {
        CheckFree(path);
        return new EntryFileWriter(path, OwnerFiles.Create(path + ".part", FileAccess.Write, FileShare.None));
    }

    /// <summary>Throws an <see cref="IOException"/> if the path exists.</summary>
    public static void CheckFree(string path)
    {
        if (Path.Exists(path))
            throw new IOException($"{path} already exists; choose another name or delete the file");
    }

    /// <summary>Writes a header. It discards the current store, unless <see cref="EndStoreAsync"/> was called for it.</summary>
    public async Task BeginAsync(FileHeader header, CancellationToken cancellation)
    {
        _file.SetLength(_sealedBytes);
        _ = _storeHash.GetHashAndReset();
        (Count, LastKey) = (0, default);
        _fleet ??= header as FleetFileHeader;
        if (header is EntryFileHeader)
            await WriteAsync(header.ToLine(), _storeHash, cancellation);
        else
            await SealAsync(header.ToLine(), cancellation);
    }

    /// <summary>Appends put records to the current store.</summary>
    /// <exception cref="EntryFileException">A record is invalid or is not a put.</exception>
    public Task AddAsync(ReadOnlyMemory<byte> records, CancellationToken cancellation)
    {
        var rest = records.Span;
        while (!rest.IsEmpty)
        {
            if (RecordReader.TryRead(ref rest, out var record, out var reason) != RecordStatus.Done || record.Operation != RecordOperation.Put)
                throw new EntryFileException(
                    _path, _file.Position + records.Length - rest.Length, $"the worker sent an invalid entry: {reason ?? "it is truncated"}");
            Count++;
            if (rest.IsEmpty)
                LastKey = record.Key.ToArray();
        }

        return WriteAsync(records, _storeHash, cancellation);
    }

    /// <summary>Writes the checksum of the current store.</summary>
    public async Task EndStoreAsync(CancellationToken cancellation)
    {
        await WriteAsync(FileHeader.End.ToArray(), _storeHash, cancellation);
        await SealAsync(FileHeader.Seal(Count, _storeHash.GetHashAndReset()), cancellation);
    }

    /// <summary>Writes the checksum of a fleet's backup, flushes the file to disk and renames it.</summary>
    /// <exception cref="IOException">The write or the sync failed, or the final name is now in use.</exception>
    public async Task CompleteAsync(CancellationToken cancellation)
    {
        if (_fleet is not null)
            await SealAsync(FileHeader.Seal(_fleet.Sections, _fleetHash.GetHashAndReset()), cancellation);
        FileSync.Sync(_file);
        await _file.DisposeAsync();
        File.Move(_file.Name, _path);
        try
        {
            new DurableFile(Path.GetFullPath(_path), maxBytes: 0).Settle();
        }
        catch (IOException failure) when (!FileSync.IsDiskFailure(failure))
        {
            // Some file systems cannot sync a directory. After a power failure the complete file may then have its temporary name.
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _storeHash.Dispose();
        _fleetHash.Dispose();
        try
        {
            await _file.DisposeAsync();
        }
        finally
        {
            // Closing flushes, which fails on a full disk.
            File.Delete(_file.Name);
        }
    }

    private async Task SealAsync(ReadOnlyMemory<byte> line, CancellationToken cancellation)
    {
        await WriteAsync(line, _fleetHash, cancellation);
        _sealedBytes = _file.Position;
    }

    private async Task WriteAsync(ReadOnlyMemory<byte> bytes, IncrementalHash hash, CancellationToken cancellation)
    {
        hash.AppendData(bytes.Span);
        await _file.WriteAsync(bytes, cancellation);
    }
}
