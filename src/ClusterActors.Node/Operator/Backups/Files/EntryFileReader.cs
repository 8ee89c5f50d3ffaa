using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Unicode;
using ClusterActors.Store.Log;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>Reads the headers and entries of an export file (<see cref="FileHeader"/>), and verifies every byte.</summary>
/// <remarks>Members throw <see cref="EntryFileException"/> if the file is invalid, and <see cref="IOException"/> if it cannot be read.</remarks>
internal sealed class EntryFileReader : IAsyncDisposable
{
    private const string Truncated = "the file is truncated; export it again";
    private const string Replace = "copy the file again in binary mode, or export it again";

    // Diagnoses for the whole file, based on its first bytes.
    private const string CopiedAsText = "the line endings were changed, probably by a transfer in text mode; copy it again as a binary file";
    private const string SavedAsText = "an editor has saved the file as text, which corrupts the entries; use the original export";
    private const string Compressed = "the file is compressed; unpack it first";

    // The buffer grows to the largest record. It starts small, because a merge has a reader for each partition.
    private const int InitialBufferBytes = 64 * 1024;

    private readonly string _path;
    private readonly FileStream _file;
    private readonly IncrementalHash _storeHash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly IncrementalHash _fleetHash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private byte[] _buffer = new byte[InitialBufferBytes];
    private int _start;
    private int _end;

    private EntryFileReader(string path, FileStream file) => (_path, _file) = (path, file);

    /// <summary>The number of entries read from the current store.</summary>
    public long Count { get; private set; }

    /// <summary>The position of the next unread byte in the file.</summary>
    public long Offset => _file.Position - Unread.Length;

    private ReadOnlySpan<byte> Unread => _buffer.AsSpan(_start, _end - _start);

    /// <summary>Opens a file at the start of a header.</summary>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static EntryFileReader Open(string path, long offset = 0)
    {
        if (Directory.Exists(path))
            throw new IOException($"{path} is a directory; specify a file that 'backup export' wrote");
        var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Read, bufferSize: 0);
        if (!file.CanSeek)
        {
            file.Dispose();
            throw new IOException($"{path} is a pipe, but an import verifies the whole file before it writes; save the data to a file first");
        }

        file.Position = offset;
        return new EntryFileReader(path, file);
    }

    /// <summary>Reads the first line of the file, or of a section.</summary>
    public async Task<FileHeader> ReadHeaderAsync(CancellationToken cancellation)
    {
        await FillAsync(FileHeader.MaxBytes, cancellation);
        var end = Unread[..Math.Min(Unread.Length, FileHeader.MaxBytes)].IndexOf((byte)'\n');
        var header = FileHeader.Read(Unread[..Math.Max(end, 0)], out var reason);
        if (Offset == 0 ? header is null or SkippedHeader : header is null or FleetFileHeader)
            throw Invalid(WhyNoHeader(end, reason));
        Count = 0;
        Skip(end + 1, header is EntryFileHeader ? _storeHash : _fleetHash);
        return header!;
    }

    /// <summary>Reads the next entry of the current store.</summary>
    /// <returns>Null after the last entry, once the checksum of the store is verified.</returns>
    public async ValueTask<FileEntry?> ReadAsync(CancellationToken cancellation)
    {
        while (true)
        {
            if (Unread.StartsWith(FileHeader.End))
            {
                Skip(FileHeader.End.Length, _storeHash);
                await ReadSealAsync(FileHeader.Seal(Count, _storeHash.GetHashAndReset()), cancellation);
                return null;
            }

            if (TakeEntry() is { } entry)
                return entry;
            if (!await FillAsync(Unread.Length + 1, cancellation))
                throw Invalid(Truncated);
        }
    }

    /// <summary>Verifies what follows the last store. <paramref name="first"/> is the first header of the file.</summary>
    public async Task ReadEndAsync(FileHeader first, CancellationToken cancellation)
    {
        if (first is FleetFileHeader fleet)
            await ReadSealAsync(FileHeader.Seal(fleet.Sections, _fleetHash.GetHashAndReset()), cancellation);
        if (await FillAsync(1, cancellation))
            throw Invalid($"unexpected bytes follow the end of the export; {Replace}");
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _storeHash.Dispose();
        _fleetHash.Dispose();
        return _file.DisposeAsync();
    }

    private string WhyNoHeader(int end, string? reason) => Unread switch
    {
        _ when Offset > 0 => end < 0 && Unread.Length < FileHeader.MaxBytes ? Truncated : $"expected the first line of a store; {Replace}",
        [0x1F, 0x8B, ..] or [(byte)'P', (byte)'K', 3, 4, ..] or [0x28, 0xB5, 0x2F, 0xFD, ..] => Compressed,
        [0xEF, 0xBB, 0xBF, ..] or [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..] => SavedAsText,
        _ when FileHeader.Read(Unread[..Math.Max(Unread.IndexOf((byte)'\r'), 0)], out _) is not null => CopiedAsText,
        _ => reason ?? FileHeader.Form,
    };

    /// <returns><see langword="null"/> when more of the file is needed.</returns>
    private FileEntry? TakeEntry()
    {
        // These bytes may start the end marker. A record is always longer.
        if (Unread.Length < FileHeader.End.Length)
            return null;
        var rest = Unread;
        var status = RecordReader.TryRead(ref rest, out var record, out var reason);
        if (status == RecordStatus.NeedMore)
            return null;
        if (status == RecordStatus.Violation)
            throw Invalid($"corrupt entry: {reason}; {Replace}");
        if (record.Operation != RecordOperation.Put || !Utf8.IsValid(record.Key))
            throw Invalid("unexpected record; an export file contains only put records with UTF-8 keys");
        var entry = new FileEntry(record.Key.ToArray(), record.Value.ToArray(), record.Expiry);
        Skip(record.Length, _storeHash);
        Count++;
        return entry;
    }

    private async Task ReadSealAsync(byte[] seal, CancellationToken cancellation)
    {
        await FillAsync(seal.Length, cancellation);
        if (!Unread.StartsWith(seal))
        {
            throw Invalid(seal.AsSpan().StartsWith(Unread)
                ? Truncated
                : $"this line must be '{Encoding.ASCII.GetString(seal).TrimEnd()}' to match the contents; the file was changed, "
                    + "so copy it again in binary mode, or export it again");
        }

        Skip(seal.Length, _fleetHash);
    }

    private void Skip(int count, IncrementalHash hash)
    {
        hash.AppendData(Unread[..count]);
        _start += count;
    }

    /// <summary>Reads until <paramref name="wanted"/> bytes are unread. Returns false if the file ends before that.</summary>
    private async ValueTask<bool> FillAsync(int wanted, CancellationToken cancellation)
    {
        while (Unread.Length < wanted)
        {
            var target = Unread.Length == _buffer.Length ? new byte[Math.Min(2 * _buffer.Length, RecordLimits.MaxRecordBytes + 1)] : _buffer;
            Unread.CopyTo(target);
            (_buffer, _start, _end) = (target, 0, _end - _start);
            var count = await _file.ReadAsync(_buffer.AsMemory(_end), cancellation);
            if (count == 0)
                return false;
            _end += count;
        }

        return true;
    }

    private EntryFileException Invalid(string reason) => new(_path, Offset, reason);
}

/// <summary>An export file is invalid at a byte offset. <paramref name="reason"/> has no final period.</summary>
internal sealed class EntryFileException(string path, long offset, string reason)
    : Exception(string.Create(CultureInfo.InvariantCulture, $"{path}, byte {offset}: {reason}."));

/// <summary>An entry of an export file. <paramref name="Expiry"/> is in Unix milliseconds, or 0 for no expiry.</summary>
internal sealed record FileEntry(ReadOnlyMemory<byte> Utf8Key, ReadOnlyMemory<byte> Value, long Expiry)
{
    public string Key => Encoding.UTF8.GetString(Utf8Key.Span);

    /// <summary>Returns the remaining time to live in milliseconds, which may be negative; null if the entry does not expire.</summary>
    public long? RemainingMs(TimeProvider time) => Expiry == 0 ? null : Expiry - time.GetUtcNow().ToUnixTimeMilliseconds();
}
