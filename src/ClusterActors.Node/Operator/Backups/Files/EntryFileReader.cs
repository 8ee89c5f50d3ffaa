using System.Buffers;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Unicode;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;
using ClusterActors.Store.Log;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>Reads an export file (<see cref="EntryFileHeader"/>) and verifies every byte.</summary>
internal sealed class EntryFileReader : IAsyncDisposable
{
    private const string Truncated = "the file is truncated; export it again";

    // Diagnoses for the whole file, based on its first bytes.
    private const string CopiedAsText = "the line endings were changed, probably by a transfer in text mode; copy it again as a binary file";
    private const string SavedAsText = "an editor has saved the file as text, which corrupts the entries; use the original export";
    private const string Compressed = "the file is compressed; unpack it first";

    private readonly string _path;
    private readonly FileStream _file;
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly byte[] _buffer = new byte[2 * RecordLimits.MaxRecordBytes];
    private int _start;
    private int _end;

    private EntryFileReader(string path)
    {
        _path = path;
        _file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Read, bufferSize: 0);
    }

    public EntryFileHeader Header { get; private set; } = null!;

    /// <summary>The number of entries read so far.</summary>
    public long Count { get; private set; }

    private ReadOnlySpan<byte> Unread => _buffer.AsSpan(_start, _end - _start);

    private long Offset => _file.Position - Unread.Length;

    /// <summary>Opens a file.</summary>
    /// <exception cref="EntryFileException">The file is not an export file.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static async Task<EntryFileReader> OpenAsync(string path, CancellationToken cancellation)
    {
        var reader = new EntryFileReader(path);
        try
        {
            await reader.FillAsync(cancellation);
            reader.ReadHeader();
            return reader;
        }
        catch
        {
            await reader.DisposeAsync();
            throw;
        }
    }

    /// <summary>Reads the next entry.</summary>
    /// <returns>Null after the last entry, once the checksum is verified.</returns>
    /// <exception cref="EntryFileException">The file is corrupt.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public async ValueTask<FileEntry?> ReadAsync(CancellationToken cancellation)
    {
        while (true)
        {
            if (Unread.StartsWith(EntryFileHeader.End))
            {
                await ReadEndAsync(cancellation);
                return null;
            }

            if (TakeEntry() is { } entry)
                return entry;
            if (!await FillAsync(cancellation))
                throw Invalid(Truncated);
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _hash.Dispose();
        return _file.DisposeAsync();
    }

    private void ReadHeader()
    {
        var end = Unread[..Math.Min(Unread.Length, EntryFileHeader.MaxBytes)].IndexOf((byte)'\n');
        Header = EntryFileHeader.Read(Unread[..Math.Max(end, 0)], out var reason) ?? throw Invalid(Unread switch
        {
            [0x1F, 0x8B, ..] or [(byte)'P', (byte)'K', 3, 4, ..] or [0x28, 0xB5, 0x2F, 0xFD, ..] => Compressed,
            [0xEF, 0xBB, 0xBF, ..] or [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..] => SavedAsText,
            _ when EntryFileHeader.Read(Unread[..Math.Max(Unread.IndexOf((byte)'\r'), 0)], out _) is not null => CopiedAsText,
            _ => reason!,
        });
        Skip(end + 1);
    }

    /// <returns><see langword="null"/> when more of the file is needed.</returns>
    private FileEntry? TakeEntry()
    {
        // These bytes may start the end marker. A record is always longer.
        if (Unread.Length < EntryFileHeader.End.Length)
            return null;
        var rest = Unread;
        var status = RecordReader.TryRead(ref rest, out var record, out var reason);
        if (status == RecordStatus.NeedMore)
            return null;
        if (status == RecordStatus.Violation)
            throw Invalid($"corrupt entry: {reason}; copy the file again in binary mode, or export it again");
        if (record.Operation != RecordOperation.Put || !Utf8.IsValid(record.Key))
            throw Invalid("unexpected record; an export file contains only put records with UTF-8 keys");
        var entry = new FileEntry(Encoding.UTF8.GetString(record.Key), record.Value.ToArray(), record.Expiry);
        Skip(record.Length);
        Count++;
        return entry;
    }

    private async Task ReadEndAsync(CancellationToken cancellation)
    {
        Skip(EntryFileHeader.End.Length);
        var seal = Encoding.ASCII.GetBytes(EntryFileHeader.Seal(Count, _hash.GetCurrentHash()));
        while (Unread.Length <= seal.Length && await FillAsync(cancellation))
        {
        }

        if (Unread.SequenceEqual(seal))
            return;
        throw Invalid(Unread.Length < seal.Length && seal.AsSpan().StartsWith(Unread)
            ? Truncated
            : $"the last line must be '{Encoding.ASCII.GetString(seal).TrimEnd()}' to match the contents; the file was changed, so copy it again in binary mode, or export it again");
    }

    private void Skip(int count)
    {
        _hash.AppendData(Unread[..count]);
        _start += count;
    }

    /// <returns>False at the end of the file.</returns>
    private async ValueTask<bool> FillAsync(CancellationToken cancellation)
    {
        Unread.CopyTo(_buffer);
        (_start, _end) = (0, _end - _start);
        var count = await _file.ReadAsync(_buffer.AsMemory(_end), cancellation);
        _end += count;
        return count > 0;
    }

    private EntryFileException Invalid(string reason) => new(_path, Offset, reason);
}

/// <summary>An export file is invalid at a byte offset. <paramref name="reason"/> has no final period.</summary>
internal sealed class EntryFileException(string path, long offset, string reason)
    : Exception(string.Create(CultureInfo.InvariantCulture, $"{path}, byte {offset}: {reason}."));

/// <summary>
/// The first line of an export file. <c>backup export</c> writes this format, and <c>backup import</c> reads it:
/// <code>
/// clusteractors-entries=1&amp;origin=worker-1&amp;point=3.1.17&amp;date=2026-01-02T12:00:00Z   LF; values as in PROTOCOL.md section 3
/// a put record for each entry, as in the log (Store/Log/RecordLayout), in the order of the keys
/// 00 00 00 00                                                                  LF; no record starts with these bytes
/// count=1204&amp;sha256=[64 hex digits]                                            LF; SHA-256 of everything before this line
/// </code>
/// </summary>
/// <param name="Origin">The name of the store.</param>
/// <param name="Point">The last log record that the export includes.</param>
/// <param name="Date">The time of the snapshot.</param>
internal sealed record EntryFileHeader(string Origin, EntryVersion Point, DateTimeOffset Date)
{
    /// <summary>The maximum length of the line, including its line feed.</summary>
    public const int MaxBytes = 1024;

    private const string DateForm = "yyyy-MM-dd'T'HH:mm:ss'Z'";
    private const string Form = "an export file begins with a line like clusteractors-entries=1&origin=worker-1&point=3.1.17&date=2026-01-02T12:00:00Z";

    /// <summary>The marker after the last record.</summary>
    public static ReadOnlySpan<byte> End => "\0\0\0\0\n"u8;

    private static ReadOnlySpan<byte> Magic => "clusteractors-entries"u8;

    /// <summary>The last line.</summary>
    public static string Seal(long count, ReadOnlySpan<byte> sha256) =>
        string.Create(CultureInfo.InvariantCulture, $"count={count}&sha256={Convert.ToHexStringLower(sha256)}\n");

    public void Write(IBufferWriter<byte> writer)
    {
        var line = new ParameterWriter(writer);
        line.Add(Magic, 1);
        line.Add("origin"u8, Origin);
        line.Add("point"u8, Point.ToString());
        line.Add("date"u8, Date.UtcDateTime.ToString(DateForm, CultureInfo.InvariantCulture));
        writer.Write("\n"u8);
    }

    /// <summary>Parses the line without its line feed. Returns null and a reason if it is invalid.</summary>
    public static EntryFileHeader? Read(ReadOnlySpan<byte> line, out string? reason)
    {
        var given = new Dictionary<string, string>(StringComparer.Ordinal);
        var reader = new ParameterReader(line);
        while (reader.TryRead(out var name, out var value))
            given[Encoding.UTF8.GetString(name)] = ParameterReader.TryDecode(value, out var text) ? text : "";
        reason = null;
        if (reader.Error is not null || !given.TryGetValue(Encoding.ASCII.GetString(Magic), out var version))
            reason = Form;
        else if (version != "1")
            reason = $"the file has format {version}, but this program reads only format 1; use a newer version";
        else if (!CommandRequest.IsName(given.GetValueOrDefault("origin"))
            || !EntryVersion.TryParse(Encoding.UTF8.GetBytes(given.GetValueOrDefault("point", "")), out var point)
            || !DateTimeOffset.TryParseExact(given.GetValueOrDefault("date"), DateForm, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var date))
            reason = Form;
        else
            return new EntryFileHeader(given["origin"], point, date);
        return null;
    }
}

/// <summary>An entry of an export file. <paramref name="Expiry"/> is in Unix milliseconds, or 0 for no expiry.</summary>
internal sealed record FileEntry(string Key, ReadOnlyMemory<byte> Value, long Expiry);
