using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Client;

internal sealed record FleetJson(
    [Description("Node id of the manager that replied.")] string Manager,
    [Description("Node id of the leader, if there is one.")] string? Authority,
    [Description("Cluster port of the leader, as host:port.")] string? Holder,
    [Description("Leadership epoch. 0 before the first election.")] long Epoch,
    [Description("Milliseconds for which this manager has known the leader.")] long? Since,
    [Description("Why there is no leader.")] string? Why,
    [Description("Number of servers.")] int Count,
    WireArray? Voters,
    WireArray? Events,
    WireArray Nodes,
    HealthJson Health,
    [Description("Stream only. True if events are omitted because they require a secret.")] bool? EventsHidden = null,
    [Description("With eventsHidden: the servers that shut down gracefully.")] string[]? Left = null)
{
    public static FleetJson Of(ViewReply view, FleetHealth health)
    {
        var reply = view.ToReply();
        return new(view.Manager, view.Authority is "" ? null : view.Authority, view.Holder, view.Epoch, view.SinceMs, view.Why, view.Count,
            WireArray.Of(reply, "voters"), WireArray.Of(reply, "events"), WireArray.Of(reply, "nodes")!, HealthJson.Of(health));
    }
}

[Description("Whether the servers, the leader, the data, and the hubs, rooms, jobs and projections are well.")]
internal sealed record HealthJson(
    [Description("well, warning or error: the level of the worst problem.")] string Level,
    [Description("The most severe first.")] FleetProblemJson[] Problems,
    [Description("Every server, also those that send no reports and are not in nodes.")] ServerHealthJson[] Servers,
    [Description("Number of voters that can vote now.")] int? Voting)
{
    public static HealthJson Of(FleetHealth health) => new(
        health.Level == Severity.Info ? "well" : WordOf(health.Level),
        [.. health.Problems.Select(problem => new FleetProblemJson(WordOf(problem.Level), problem.Node, problem.Text, problem.Section))],
        [.. health.Servers.Select(ServerHealthJson.Of)],
        health.Voting);

    private static string WordOf(Severity level) => level.ToString().ToLowerInvariant();
}

internal sealed record FleetProblemJson(
    [Description("info, warning or error.")] string Level,
    [Description("The server that it concerns. It is the subject of the text.")] string? Node,
    [Description("Human-readable.")] string Text,
    [Description("The panel of the dashboard that has the details: errors, hubs, rooms, jobs or projections.")] string? Section);

internal sealed record ServerHealthJson(
    [Description("Its node id, or the address of a voter whose id is unknown.")] string Node,
    [Description("up, starting, not ready, draining, late, unreachable, gone or lost.")] string State,
    [Description("Its cluster port, as host:port.")] string? Address,
    [Description("True for an instance of an application, which needs no client port.")] bool? Application,
    [Description("True for a worker that needs a client port and has none.")] bool? LacksPort)
{
    public static ServerHealthJson Of(FleetServer server) =>
        new(server.Node, server.StateWord, server.Address, server.IsApplication ? true : null, server.LacksPort ? true : null);
}

internal sealed record BackupsJson(
    [Description("Node id of the manager that replied.")] string Manager,
    [Description("Number of local stores.")] int Count,
    WireArray Origins)
{
    public static BackupsJson Of(ViewReply view, IReadOnlyList<OriginView> origins) =>
        new(view.Manager, origins.Count, new($"[{string.Join(',', origins.Select(origin => origin.ToJson()))}]"));
}

internal sealed record ClientsJson(
    [Description("Node id of the worker.")] string Node,
    [Description("Total number of matching clients.")] int Count,
    [Description("1 if there are older clients.")] int? More,
    WireArray Clients)
{
    public static ClientsJson Of(string node, ClientPage page) =>
        new(node, page.Count, page.HasMore ? 1 : null, new(page.ToValues().First(value => value.Name == "clients").Value));
}

/// <summary>A JSON array that the protocol layer has already serialized. It is copied to the output unchanged.</summary>
[JsonConverter(typeof(Converter))]
internal sealed record WireArray(string Json)
{
    public static WireArray? Of(Reply reply, string parameter) => reply.Find(parameter) is { } json ? new(json) : null;

    public static WireArray? Of(IReadOnlyList<AllocationCandidate> explanation) =>
        explanation.Count == 0 ? null : Of(AllocationReply.Refused("", "", explanation), "explain");

    internal sealed class Converter : JsonConverter<WireArray>
    {
        public override WireArray Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException("Replies are only written.");

        public override void Write(Utf8JsonWriter writer, WireArray value, JsonSerializerOptions options) => writer.WriteRawValue(value.Json);
    }
}
