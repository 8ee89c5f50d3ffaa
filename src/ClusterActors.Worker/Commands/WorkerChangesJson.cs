using System.Collections.Immutable;
using System.Net;
using System.Text.Json;
using ClusterActors.Core.Worker;

namespace ClusterActors.Worker.Commands;

/// <summary>
/// The format of <c>worker-changes.json</c>, an object with only the changed values:
/// <c>{ "threads": 8, "readerWriters": 2, "ports": [9090, 9091] }</c>.
/// </summary>
internal static class WorkerChangesJson
{
    private const string Threads = "threads";
    private const string ReaderWriters = "readerWriters";
    private const string Ports = "ports";

    public static byte[] Write(WorkerChanges changes)
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes, new JsonWriterOptions { Indented = true }))
        {
            json.WriteStartObject();
            if (changes.Threads is { } threads)
                json.WriteNumber(Threads, threads);
            if (changes.ReaderWriters is { } readerWriters)
                json.WriteNumber(ReaderWriters, readerWriters);
            if (changes.Ports is { } ports)
            {
                json.WriteStartArray(Ports);
                foreach (var port in ports)
                    json.WriteNumberValue(port);
                json.WriteEndArray();
            }

            json.WriteEndObject();
        }

        bytes.WriteByte((byte)'\n');
        return bytes.ToArray();
    }

    /// <summary>Parses changes, or describes the error. <paramref name="clusterPort"/> is 0 if it is any free port.</summary>
    public static (WorkerChanges? Changes, string? Problem) Read(byte[] json, WorkerLimits limits, int clusterPort)
    {
        try
        {
            // The file may be corrected by hand, and some editors put a byte-order mark before it.
            using var reader = new StreamReader(new MemoryStream(json));
            using var document = JsonDocument.Parse(reader.ReadToEnd());
            return Read(document.RootElement, limits, clusterPort);
        }
        catch (JsonException error)
        {
            return (null, $"it is not valid JSON: line {error.LineNumber + 1}, byte {error.BytePositionInLine + 1}");
        }
    }

    private static (WorkerChanges? Changes, string? Problem) Read(JsonElement root, WorkerLimits limits, int clusterPort)
    {
        if (root.ValueKind != JsonValueKind.Object)
            return (null, "it is not a JSON object");
        var changes = WorkerChanges.None;
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (var member in root.EnumerateObject())
        {
            if (!seen.Add(member.Name))
                return (null, $"{member.Name} appears twice");
            var (read, problem) = member.Name switch
            {
                Threads => ReadCount(member, limits.MaxThreads, "worker.maxThreads", count => new WorkerChanges(Threads: count)),
                ReaderWriters => ReadCount(member, limits.MaxReaderWriters, "worker.maxReaderWriters", count => new WorkerChanges(ReaderWriters: count)),
                Ports => ReadPorts(member.Value, limits, clusterPort),
                _ => (null, $"{member.Name} is unknown; expected {Threads}, {ReaderWriters} and {Ports}"),
            };
            if (read is null)
                return (null, problem);
            changes = changes.With(read);
        }

        return (changes, null);
    }

    private static (WorkerChanges? Changes, string? Problem) ReadCount(
        JsonProperty member, int max, string setting, Func<int, WorkerChanges> change) =>
        member.Value.ValueKind == JsonValueKind.Number && member.Value.TryGetInt32(out var count) && count >= 1 && count <= max
            ? (change(count), null)
            : (null, $"{member.Name} = {member.Value.GetRawText()}; expected a whole number from 1 to {max} ({setting})");

    private static (WorkerChanges? Changes, string? Problem) ReadPorts(JsonElement value, WorkerLimits limits, int clusterPort)
    {
        if (value.ValueKind != JsonValueKind.Array || value.GetArrayLength() > limits.MaxPorts)
            return (null, $"{Ports} must be a list of at most {limits.MaxPorts} ports (worker.maxPorts)");
        var ports = ImmutableArray.CreateBuilder<int>();
        foreach (var item in value.EnumerateArray())
        {
            if (item.ValueKind != JsonValueKind.Number || !item.TryGetInt32(out var port) || port is < 0 or > IPEndPoint.MaxPort)
                return (null, $"{Ports} has {item.GetRawText()}; expected whole numbers from 0 to {IPEndPoint.MaxPort}");
            if (port > 0 && ports.Contains(port))
                return (null, $"{Ports} has {port} twice");
            if (port > 0 && port == clusterPort)
                return (null, $"{Ports} has {port}, which is the cluster port (clustersPort)");
            ports.Add(port);
        }

        return (new WorkerChanges(Ports: ports.ToImmutable()), null);
    }
}
