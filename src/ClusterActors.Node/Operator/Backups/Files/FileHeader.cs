using System.Buffers;
using System.Globalization;
using System.Text;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>
/// A line that starts an export file or one of its sections. Values are encoded as in PROTOCOL.md section 3, and each line
/// ends with LF. Format 1 holds one store:
/// <code>
/// clusteractors-entries=1&amp;origin=worker-1&amp;point=3.1.17&amp;date=2026-01-02T12:00:00Z
/// a put record for each entry, as in the log (Store/Log/RecordLayout), in the order of the keys
/// 00 00 00 00                                  no record starts with these bytes
/// count=1204&amp;sha256=[64 hex digits]            SHA-256 of everything from the header to this line
/// </code>
/// Format 2 holds a fleet, with one section for each partition and local store:
/// <code>
/// clusteractors-entries=2&amp;partitions=16&amp;sections=18&amp;date=2026-01-02T12:00:00Z&amp;moment=1
/// each section: a store in format 1, or the line clusteractors-skipped=worker-2
/// count=18&amp;sha256=[64 hex digits]              SHA-256 of the first line, and of the last line of each section
/// </code>
/// </summary>
internal closed record FileHeader
{
    /// <summary>The maximum length of a line, including its line feed.</summary>
    public const int MaxBytes = 1024;

    public const string Form = "an export file begins with a line like clusteractors-entries=1&origin=worker-1&point=3.1.17&date=2026-01-02T12:00:00Z";

    private const string DateForm = "yyyy-MM-dd'T'HH:mm:ss'Z'";
    private const string Magic = "clusteractors-entries";
    private const string Skipped = "clusteractors-skipped";

    /// <summary>The marker after the last record of a store.</summary>
    public static ReadOnlySpan<byte> End => "\0\0\0\0\n"u8;

    /// <summary>Returns the last line of a store or a fleet.</summary>
    public static byte[] Seal(long count, ReadOnlySpan<byte> sha256) =>
        Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"count={count}&sha256={Convert.ToHexStringLower(sha256)}\n"));

    public static string Format(DateTimeOffset date) => date.UtcDateTime.ToString(DateForm, CultureInfo.InvariantCulture);

    /// <summary>Parses a line without its line feed. Returns null and a reason if it is invalid.</summary>
    public static FileHeader? Read(ReadOnlySpan<byte> line, out string? reason)
    {
        var given = new Dictionary<string, string>(StringComparer.Ordinal);
        var reader = new ParameterReader(line);
        while (reader.TryRead(out var name, out var value))
            given[Encoding.UTF8.GetString(name)] = ParameterReader.TryDecode(value, out var text) ? text : "";
        var format = reader.Error is null ? given.GetValueOrDefault(Magic) : null;
        var hasDate = DateTimeOffset.TryParseExact(
            given.GetValueOrDefault("date"), DateForm, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var date);
        FileHeader? header = format switch
        {
            "1"
                when hasDate && Name("origin") is { } origin
                    && EntryVersion.TryParse(Encoding.UTF8.GetBytes(given.GetValueOrDefault("point", "")), out var point)
                => new EntryFileHeader(origin, point, date),
            "2" when hasDate && Number("partitions") is <= FleetPartitions.MaxCount and { } partitions && Number("sections") is { } sections
                => new FleetFileHeader(partitions, sections, date) { IsOneMoment = Number("moment") == 1 },
            null when reader.Error is null && Name(Skipped) is { } origin => new SkippedHeader(origin),
            _ => null,
        };
        reason = header is not null ? null
            : format is null or "1" or "2" ? Form
            : $"the file has format {Wording.Name(format)}, but this program reads only formats 1 and 2; use a newer version";
        return header;

        string? Name(string parameter) => given.TryGetValue(parameter, out var text) && CommandRequest.IsName(text) ? text : null;

        int? Number(string parameter) =>
            int.TryParse(given.GetValueOrDefault(parameter), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
    }

    /// <summary>Returns the line, with its line feed.</summary>
    public ReadOnlyMemory<byte> ToLine()
    {
        var bytes = new ArrayBufferWriter<byte>();
        var line = new ParameterWriter(bytes);
        switch (this)
        {
            case EntryFileHeader store:
                line.Add(Encoding.ASCII.GetBytes(Magic), 1);
                line.Add("origin"u8, store.Origin);
                line.Add("point"u8, store.Point.ToString());
                line.Add("date"u8, Format(store.Date));
                break;
            case FleetFileHeader fleet:
                line.Add(Encoding.ASCII.GetBytes(Magic), 2);
                line.Add("partitions"u8, fleet.Partitions);
                line.Add("sections"u8, fleet.Sections);
                line.Add("date"u8, Format(fleet.Date));
                if (fleet.IsOneMoment)
                    line.Add("moment"u8, 1);
                break;
            case SkippedHeader skipped:
                line.Add(Encoding.ASCII.GetBytes(Skipped), skipped.Origin);
                break;
        }

        bytes.Write("\n"u8);
        return bytes.WrittenMemory;
    }
}

/// <summary>Starts the entries of a local store or a partition.</summary>
/// <param name="Origin">The name of the store.</param>
/// <param name="Point">The last log record that the export includes.</param>
/// <param name="Date">The time of the snapshot.</param>
internal sealed record EntryFileHeader(string Origin, EntryVersion Point, DateTimeOffset Date) : FileHeader;

/// <summary>Starts the backup of a fleet.</summary>
/// <param name="Partitions">The number of partitions of its fleet store; 0 if that was never used.</param>
/// <param name="Sections">The number of partitions and local stores, including skipped ones.</param>
/// <param name="Date">When the export started.</param>
internal sealed record FleetFileHeader(int Partitions, int Sections, DateTimeOffset Date) : FileHeader
{
    /// <summary>Whether all partitions show the same moment. Files of version 0.10 and earlier lack this.</summary>
    public bool IsOneMoment { get; init; }
}

/// <summary>Names a store that the operator left out of a fleet's backup.</summary>
internal sealed record SkippedHeader(string Origin) : FileHeader;
