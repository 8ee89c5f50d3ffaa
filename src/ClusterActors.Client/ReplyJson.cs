using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Client;

/// <summary>Formats replies as the single lines of JSON that <c>--json</c> prints. The HTTP API returns the same records.</summary>
internal static class ReplyJson
{
    /// <summary>Omits null fields and does not escape letters outside ASCII.</summary>
    public static JsonSerializerOptions Options { get; } = new()
    {
        TypeInfoResolver = ReplyJsonContext.Default,
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.Create(UnicodeRanges.All),
    };

    public static string Of(ViewReply view, FleetHealth health) => Serialize(FleetJson.Of(view, health));

    public static string Of(ViewReply view, IReadOnlyList<OriginView> origins) => Serialize(BackupsJson.Of(view, origins));

    public static string Of(string node, ClientPage page) => Serialize(ClientsJson.Of(node, page));

    public static string Of(WorkerAllocation allocation) => Serialize(AllocationJson.Of(allocation));

    public static string Of(CommandOutcome outcome) => Serialize(CommandResultJson.Of(outcome));

    public static string Of(AuthorityOutcome outcome) => Serialize(AuthorityJson.Of(outcome));

    public static string Of(AuthorityOutcome outcome, IReadOnlyList<ServerAddress> voters) =>
        Serialize(AuthorityJson.Of(outcome) with { Voters = [.. voters.Select(voter => voter.ToString())] });

    public static string Of(RequestRefusedException refusal) =>
        Serialize(new FailureJson(null, refusal.Code, refusal.Reason, WireArray.Of(refusal.Explanation)));

    public static string Of(string node, RequestRefusedException refusal) => Serialize(new FailureJson(node, refusal.Code, refusal.Reason));

    public static string Of(string node, FleetException failure) => Serialize(new FailureJson(node, null, failure.Message));

    /// <summary>Writes the fields of an allocation into an open object.</summary>
    public static void WriteAllocation(Utf8JsonWriter json, WorkerAllocation allocation) => WriteMembers(json, Of(allocation));

    /// <summary>Writes the fields of a JSON object into an open object.</summary>
    public static void WriteMembers(Utf8JsonWriter json, string other)
    {
        foreach (var field in JsonElement.Parse(other).EnumerateObject())
            field.WriteTo(json);
    }

    /// <summary>Formats an object that has no record.</summary>
    public static string Write(Action<Utf8JsonWriter> members)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, new JsonWriterOptions { Encoder = Options.Encoder }))
        {
            json.WriteStartObject();
            members(json);
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    private static string Serialize(object reply) => JsonSerializer.Serialize(reply, Options.GetTypeInfo(reply.GetType()));
}

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(FleetJson)), JsonSerializable(typeof(BackupsJson)), JsonSerializable(typeof(ClientsJson))]
[JsonSerializable(typeof(AllocationJson)), JsonSerializable(typeof(AuthorityJson)), JsonSerializable(typeof(FailureJson))]
[JsonSerializable(typeof(CommandResultJson)), JsonSerializable(typeof(ushort[]))]
internal sealed partial class ReplyJsonContext : JsonSerializerContext;
