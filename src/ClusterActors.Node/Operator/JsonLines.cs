using ClusterActors.Client;
using ClusterActors.Node.Operator.Backups.Files;

namespace ClusterActors.Node.Operator;

/// <summary>Formats the console's own results for <c>--json</c>, in the style of <see cref="ReplyJson"/>.</summary>
internal static class JsonLines
{
    public static string Of(string node, DrainProgress progress) => ReplyJson.Write(json =>
    {
        json.WriteString("node", node);
        if (progress.State is { } state)
            json.WriteString("state", state.ToString().ToLowerInvariant());
        json.WriteNumber("clientCount", progress.Clients);
        json.WriteNumber("outstandingLeases", progress.Leases);
    });

    public static string Of(FileTransfer transfer) => ReplyJson.Write(json =>
    {
        json.WriteString("file", transfer.File);
        json.WriteString("origin", transfer.Origin);
        json.WriteString("node", transfer.Node);
        json.WriteNumber("count", transfer.Count);
        if (transfer.Point is { } point)
            json.WriteString("point", point.ToString());
        if (transfer.Expired is { } expired)
            json.WriteNumber("expired", expired);
        if (transfer.Present is { } present)
            json.WriteNumber("present", present);
    });

    public static string Of(WorkerTry tried) => ReplyJson.Write(json =>
    {
        ReplyJson.WriteAllocation(json, tried.Allocation);
        json.WriteString("sent", tried.Sent);
        json.WriteString("received", tried.Received);
        json.WriteNumber("milliseconds", Math.Round(tried.Took.TotalMilliseconds, 3));
    });
}
