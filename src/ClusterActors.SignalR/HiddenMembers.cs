using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Core.Telemetry;
using ClusterActors.Rooms.Json;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Newtonsoft.Json.Serialization;
using NewtonsoftSerializer = Newtonsoft.Json.JsonSerializer;

namespace ClusterActors.SignalR;

/// <summary>Warns when System.Text.Json sends clients a member that a hub's protocol would leave out of a result, or would convert. Thread-safe.</summary>
/// <remarks>It changes no value, because the clients of one protocol may need a member that another hides.</remarks>
internal sealed class HiddenMembers(IServiceProvider services)
{
    // An application can turn off nothing else with this category.
    private const string Category = "ClusterActors.SignalR.HiddenMembers";

    private readonly ConcurrentDictionary<(Type Type, string Member), bool> _warned = new();

    private JsonSerializerOptions HubJson => field ??= ReadOnlyCopyOf(services.GetRequiredService<IOptions<JsonHubProtocolOptions>>().Value);

    /// <summary>Checks the contract with which a type is about to be written. It is a modifier, so it runs once for each type and options.</summary>
    public void Inspect(JsonTypeInfo written)
    {
        if (written.Kind != JsonTypeInfoKind.Object || RoomContracts.IsFramework(written.Type) || OwnJsonTypes.IsOwn(written.Type))
            return;
        foreach (var protocol in services.GetRequiredService<IHubProtocolResolver>().AllProtocols)
        {
            var (serializer, hides) = RuleOf(protocol, written.Type);
            foreach (var property in written.Properties)
            {
                if (property is { Get: not null, AttributeProvider: MemberInfo member } && hides(member, property)
                    && _warned.TryAdd((written.Type, member.Name), true))
                {
                    new GuardedLogger(services.GetRequiredService<ILoggerFactory>().CreateLogger(Category)).LogWarning(
                        "Clients receive {Type}.{Member} in a view, a published value or a history entry, although {Serializer} hides or converts it in "
                        + "a hub's result. Rooms write these with System.Text.Json. Give clients a type without that member, or hide it in "
                        + "RoomOptions.PublishJson",
                        written.Type.Name,
                        member.Name,
                        serializer);
                }
            }
        }
    }

    private static JsonSerializerOptions ReadOnlyCopyOf(JsonHubProtocolOptions hubs)
    {
        var options = new JsonSerializerOptions(hubs.PayloadSerializerOptions);
        options.MakeReadOnly(populateMissingResolver: true);
        return options;
    }

    private static bool IsHiddenByMessagePack(Type type, MemberInfo member) =>
        member.CustomAttributes.Any(attribute => attribute.AttributeType.FullName == "MessagePack.IgnoreMemberAttribute")
        || member.IsDefined(typeof(IgnoreDataMemberAttribute))
        || (type.IsDefined(typeof(DataContractAttribute)) && !member.IsDefined(typeof(DataMemberAttribute))
            && !member.CustomAttributes.Any(attribute => attribute.AttributeType.FullName == "MessagePack.KeyAttribute"));

    private static bool IsHiddenBy(NewtonsoftSerializer newtonsoft, Type type, MemberInfo member) =>
        newtonsoft.Converters.Any(converter => converter.CanWrite && converter.CanConvert(type))
        || newtonsoft.ContractResolver.ResolveContract(type) is not JsonObjectContract { Converter: not { CanWrite: true } } contract
        || contract.Properties.FirstOrDefault(property => property.UnderlyingName == member.Name)
            is not { Ignored: false, Readable: true, ShouldSerialize: null, Converter: null or Newtonsoft.Json.Converters.StringEnumConverter };

    private (string Serializer, Func<MemberInfo, JsonPropertyInfo, bool> Hides) RuleOf(IHubProtocol protocol, Type type) => protocol switch
    {
        { Name: "messagepack" } => ("MessagePack", (member, _) => IsHiddenByMessagePack(type, member)),
        _ when protocol.GetType().GetProperty("PayloadSerializer")?.GetValue(protocol) is NewtonsoftSerializer newtonsoft =>
            ("Newtonsoft.Json", (member, _) => IsHiddenBy(newtonsoft, type, member)),
        _ => ("AddJsonProtocol", (member, written) => protocol.Name == "json" && IsHiddenByHubJson(type, member, written)),
    };

    // Rooms add public fields on purpose, and a source-generated context need not know a type that only a room writes.
    private bool IsHiddenByHubJson(Type type, MemberInfo member, JsonPropertyInfo written)
    {
        if ((member is FieldInfo && !HubJson.IncludeFields) || HubJson.TypeInfoResolver!.GetTypeInfo(type, HubJson) is not { } contract)
            return false;
        return contract.Properties.FirstOrDefault(property => (property.AttributeProvider as MemberInfo)?.Name == member.Name) is not { Get: not null } own
            || (own.ShouldSerialize is not null && written.ShouldSerialize is null)
            || (own.CustomConverter is not null && written.CustomConverter is null);
    }
}
