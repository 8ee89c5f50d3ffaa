using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Client;
using ClusterActors.Node.Operator.Backups.Files;

namespace ClusterActors.Node.Operator;

/// <summary>Formats the console's own results for <c>--json</c>, in the style of <see cref="ReplyJson"/>.</summary>
internal static class JsonLines
{
    private static readonly JsonSerializerOptions Options = new(ReplyJson.Options) { TypeInfoResolver = new DefaultJsonTypeInfoResolver() };

    /// <summary>Formats the properties of an object, usually an anonymous one, in camel case. Null values are omitted.</summary>
    public static string Serialize(object fields) => JsonSerializer.Serialize(fields, Options);

    public static string Of(string node, DrainProgress progress) =>
        Serialize(new { node, State = progress.State?.ToString().ToLowerInvariant(), ClientCount = progress.Clients, OutstandingLeases = progress.Leases });

    public static string Of(FileTransfer transfer) => Serialize(
        new { transfer.File, transfer.Origin, transfer.Node, transfer.Count, Point = transfer.Point?.ToString(), transfer.Expired, transfer.Present });

    public static string Of(WorkerTry tried) => ReplyJson.Write(json =>
    {
        ReplyJson.WriteAllocation(json, tried.Allocation);
        json.WriteString("sent", tried.Sent);
        json.WriteString("received", tried.Received);
        json.WriteNumber("milliseconds", Math.Round(tried.Took.TotalMilliseconds, 3));
    });
}
