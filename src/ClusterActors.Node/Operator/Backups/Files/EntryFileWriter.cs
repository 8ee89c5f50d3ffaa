using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using ClusterActors.Store.Files;
using ClusterActors.Store.Log;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>
/// Writes an export file (<see cref="EntryFileHeader"/>) under a temporary name, and renames it once it is complete and flushed.
/// An incomplete file is deleted.
/// </summary>
internal sealed class EntryFileWriter : IAsyncDisposable
{
    private readonly string _path;
    private readonly FileStream _file;
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    private EntryFileWriter(string path, FileStream file)
    {
        _path = path;
        _file = file;
    }

    /// <summary>The number of entries written so far.</summary>
    public long Count { get; private set; }

    /// <summary>The key of the last entry. Empty before the first.</summary>
    public ReadOnlyMemory<byte> LastKey { get; private set; }

    /// <summary>Creates the file and writes its header.</summary>
    /// <exception cref="IOException">The file already exists or cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static async Task<EntryFileWriter> CreateAsync(string path, EntryFileHeader header, CancellationToken cancellation)
    {
        CheckFree(path);
        var writer = new EntryFileWriter(path, OwnerFiles.Create(path + ".part", FileAccess.Write, FileShare.None));
        var line = new ArrayBufferWriter<byte>();
        header.Write(line);
        await writer.WriteAsync(line.WrittenMemory, cancellation);
        return writer;
    }

    /// <summary>Throws an <see cref="IOException"/> if the path exists.</summary>
    public static void CheckFree(string path)
    {
        if (Path.Exists(path))
            throw new IOException($"{path} already exists; choose another name or delete the file");
    }

    /// <summary>Appends put records.</summary>
    /// <exception cref="EntryFileException">A record is invalid or is not a put.</exception>
    /// <exception cref="IOException">The write failed.</exception>
    public Task AddAsync(ReadOnlyMemory<byte> records, CancellationToken cancellation)
    {
        var rest = records.Span;
        while (!rest.IsEmpty)
        {
            if (RecordReader.TryRead(ref rest, out var record, out var reason) != RecordStatus.Done || record.Operation != RecordOperation.Put)
                throw new EntryFileException(_path, _file.Position + records.Length - rest.Length, $"the worker sent an invalid entry: {reason ?? "it is truncated"}");
            Count++;
            if (rest.IsEmpty)
                LastKey = record.Key.ToArray();
        }

        return WriteAsync(records, cancellation);
    }

    /// <summary>Writes the trailer, flushes the file to disk and renames it.</summary>
    /// <exception cref="IOException">The write failed, or the final name is now in use.</exception>
    public async Task CompleteAsync(CancellationToken cancellation)
    {
        await WriteAsync(EntryFileHeader.End.ToArray(), cancellation);
        await _file.WriteAsync(Encoding.ASCII.GetBytes(EntryFileHeader.Seal(Count, _hash.GetCurrentHash())), cancellation);
        _file.Flush(flushToDisk: true);
        await _file.DisposeAsync();
        File.Move(_file.Name, _path);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _hash.Dispose();
        await _file.DisposeAsync();
        File.Delete(_file.Name);
    }

    private async Task WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        _hash.AppendData(bytes.Span);
        await _file.WriteAsync(bytes, cancellation);
    }
}
