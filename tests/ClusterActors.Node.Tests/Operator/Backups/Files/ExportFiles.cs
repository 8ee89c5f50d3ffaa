using System.Buffers;
using System.Text;
using ClusterActors.Node.Operator.Backups.Files;
using ClusterActors.Protocol.Data;
using ClusterActors.Store.Log;

namespace ClusterActors.Node.Tests.Operator.Backups.Files;

/// <summary>Writes and reads export files for tests.</summary>
internal static class ExportFiles
{
    private static readonly DateTimeOffset Date = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);

    public static ReadOnlyMemory<byte> Records(params (string Key, byte[] Value, long Expiry)[] entries)
    {
        var records = new ArrayBufferWriter<byte>();
        foreach (var (key, value, expiry) in entries)
        {
            RecordWriter.Write(records, new LogRecord
            {
                Point = new LogPoint(new LogTerm(3, 1), 17),
                Operation = RecordOperation.Put,
                Expiry = expiry,
                Key = Encoding.UTF8.GetBytes(key),
                Value = value,
            });
        }

        return records.WrittenMemory;
    }

    /// <summary>Writes the backup of a fleet. A store whose entries are null is marked as skipped.</summary>
    public static async Task WriteFleetAsync(string path, params (string Name, (string Key, string Value, long Expiry)[]? Entries)[] stores)
    {
        await using var writer = EntryFileWriter.Create(path);
        var partitions = stores.Count(store => store.Name.StartsWith("fleet/", StringComparison.Ordinal));
        await writer.BeginAsync(new FleetFileHeader(partitions, stores.Length, Date), default);
        foreach (var (name, entries) in stores)
            await (entries is null ? writer.BeginAsync(new SkippedHeader(name), default) : AddAsync(writer, name, entries));
        await writer.CompleteAsync(default);
    }

    /// <summary>Writes the export of one store.</summary>
    public static async Task WriteStoreAsync(string path, string name, params (string Key, string Value, long Expiry)[] entries)
    {
        await using var writer = EntryFileWriter.Create(path);
        await AddAsync(writer, name, entries);
        await writer.CompleteAsync(default);
    }

    /// <summary>Returns the entries of all stores in a file.</summary>
    public static async Task<List<(string Store, string Key, string Value, long Expiry)>> EntriesOfAsync(string path)
    {
        var file = await ExportFile.VerifyAsync(path, default);
        var entries = new List<(string, string, string, long)>();
        foreach (var store in file.Stores)
        {
            await foreach (var entry in file.ReadAsync(store, default))
                entries.Add((store.Name, entry.Key, Encoding.UTF8.GetString(entry.Value.Span), entry.Expiry));
        }

        return entries;
    }

    private static async Task AddAsync(EntryFileWriter writer, string name, (string Key, string Value, long Expiry)[] entries)
    {
        await writer.BeginAsync(new EntryFileHeader(name, new EntryVersion(3, 1, 17), Date), default);
        await writer.AddAsync(Records([.. entries.Select(entry => (entry.Key, Encoding.UTF8.GetBytes(entry.Value), entry.Expiry))]), default);
        await writer.EndStoreAsync(default);
    }
}
