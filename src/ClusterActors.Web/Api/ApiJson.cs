using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Client;
using ClusterActors.Protocol.Push;
using ClusterActors.Web.Http;

namespace ClusterActors.Web.Api;

/// <summary>The serializer metadata of the API: the records of <see cref="ReplyJson"/> and those of this assembly.</summary>
internal static class ApiJson
{
    public static JsonSerializerOptions Options { get; } = new(ReplyJson.Options)
    {
        TypeInfoResolver = JsonTypeInfoResolver.Combine(ReplyJsonContext.Default, ApiJsonContext.Default),
        Converters =
        {
            new InputConverter<string>(), new InputConverter<long?>(), new InputConverter<bool?>(),
            new InputConverter<string[]>(), new InputConverter<JsonElement?>(),
        },
    };

    public static JsonTypeInfo<T> Of<T>() => Options.GetTypeInfo<T>();
}

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(CommandBody)), JsonSerializable(typeof(DisconnectBody)), JsonSerializable(typeof(AllocationBody))]
[JsonSerializable(typeof(HandoverBody)), JsonSerializable(typeof(LogLevelBody)), JsonSerializable(typeof(SignInBody))]
[JsonSerializable(typeof(SessionJson)), JsonSerializable(typeof(HistoryJson)), JsonSerializable(typeof(LostJson))]
[JsonSerializable(typeof(Problem)), JsonSerializable(typeof(JsonNode)), JsonSerializable(typeof(DataJson)), JsonSerializable(typeof(RoomsJson))]
[JsonSerializable(typeof(RoomListJson)), JsonSerializable(typeof(RoomJson)), JsonSerializable(typeof(RebalanceBody)), JsonSerializable(typeof(RebalanceJson))]
[JsonSerializable(typeof(RoomRowsJson))]
[JsonSerializable(typeof(SetAsideCallsBody)), JsonSerializable(typeof(ResolvedCallsJson))]
[JsonSerializable(typeof(JobListJson)), JsonSerializable(typeof(JobsBody)), JsonSerializable(typeof(ChangedJobsJson))]
[JsonSerializable(typeof(ScheduleListJson)), JsonSerializable(typeof(ScheduleBody))]
[JsonSerializable(typeof(ProjectionListJson)), JsonSerializable(typeof(RebuildProjectionsBody)), JsonSerializable(typeof(ActivityJson))]
[JsonSerializable(typeof(Dictionary<string, string>)), JsonSerializable(typeof(WireArrays))]
[JsonSerializable(typeof(PushBody)), JsonSerializable(typeof(PushDisconnectBody)), JsonSerializable(typeof(PushResult)), JsonSerializable(typeof(Presence))]
internal sealed partial class ApiJsonContext : JsonSerializerContext;
