using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Core.Telemetry;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Json;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Newtonsoft.Json.Serialization;
using NewtonsoftSerializer = Newtonsoft.Json.JsonSerializer;

namespace ClusterActors.SignalR;

/// <summary>Keeps System.Text.Json from sending clients a member that a hub's protocol would leave out of a result, or would convert. Thread-safe.</summary>
/// <remarks>The clients of all protocols share a view, so a member is hidden if any protocol hides it. <c>[JsonInclude]</c> overrides that.</remarks>
internal sealed class HiddenMembers(IServiceProvider services)
{
    /// <summary>What a protocol does with a member.</summary>
    /// <param name="IsHidden">Whether it never writes the member.</param>
    /// <param name="IsConverted">Whether the application's own converter writes it, which may mask it.</param>
    /// <param name="ShouldSerialize">The condition under which it writes the member.</param>
    private readonly record struct Treatment(bool IsHidden = false, bool IsConverted = false, Func<object, object?, bool>? ShouldSerialize = null);

    // An application can turn off nothing else with this category.
    private const string Category = "ClusterActors.SignalR.HiddenMembers";

    private readonly ConcurrentDictionary<(Type Type, string Member), bool> _warned = new();

    private JsonSerializerOptions HubJson => field ??= ReadOnlyCopyOf(services.GetRequiredService<IOptions<JsonHubProtocolOptions>>().Value);

    /// <summary>Changes the contract with which a type is about to be written. It is a modifier, so it runs once for each type and options.</summary>
    public void Inspect(JsonTypeInfo written)
    {
        if (written.Kind != JsonTypeInfoKind.Object || RoomContracts.IsFramework(written.Type) || OwnJsonTypes.IsOwn(written.Type))
            return;
        var rules = services.GetRequiredService<IHubProtocolResolver>().AllProtocols.Select(protocol => RuleOf(protocol, written.Type)).ToList();
        foreach (var property in written.Properties)
        {
            if (property is not { Get: not null, AttributeProvider: MemberInfo member } || member.IsDefined(typeof(JsonIncludeAttribute)))
                continue;
            var treatments = rules.Where(rule => rule.Treat is not null).Select(rule => (rule.Serializer, Treatment: rule.Treat!(member))).ToList();
            if (treatments.Find(each => each.Treatment.IsHidden).Serializer is { } hider)
            {
                // A .NET reader uses this contract too. Without the property, a type could count as one that sends its derived types.
                (property.Get, property.IsRequired) = (null, false);
                if (treatments.Exists(each => !each.Treatment.IsHidden))
                    WarnOfOtherClients(written.Type, member, hider);
                continue;
            }

            foreach (var (serializer, treatment) in treatments)
                Apply(treatment, property, $"{written.Type.Name}.{member.Name}", serializer);
        }
    }

    private static void Apply(Treatment treatment, JsonPropertyInfo property, string name, string serializer)
    {
        var (own, condition) = (property.ShouldSerialize, treatment.ShouldSerialize);
        if (condition is not null)
            property.ShouldSerialize = (owner, value) => condition(owner, value) && own?.Invoke(owner, value) != false;
        if (treatment.IsConverted && !HasConverter(property))
        {
            property.Get = _ => throw new RoomException(
                RoomError.Failed,
                $"Cannot send {name} to clients. {serializer} converts it in a hub's result, but rooms write views, published values and entries with "
                + "System.Text.Json. Give it a [JsonConverter] of System.Text.Json, hide it with [JsonIgnore], or send it as it is with [JsonInclude].");
        }
    }

    private static JsonSerializerOptions ReadOnlyCopyOf(JsonHubProtocolOptions hubs)
    {
        var options = new JsonSerializerOptions(hubs.PayloadSerializerOptions);
        options.MakeReadOnly(populateMissingResolver: true);
        return options;
    }

    private static bool HasConverter(JsonPropertyInfo property) => property.CustomConverter is not null
        || (Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType) is var type
        && (type.IsDefined(typeof(JsonConverterAttribute), inherit: false) || property.Options.Converters.Any(each => IsCustom(each) && each.CanConvert(type)));

    // The converters of the serializers change only the spelling of a value, and those of this product add to it.
    private static bool IsCustom(object? converter) => converter?.GetType().Assembly is { } assembly
        && assembly != typeof(JsonSerializer).Assembly && assembly != typeof(NewtonsoftSerializer).Assembly && assembly != typeof(Room).Assembly;

    private static bool IsHiddenByMessagePack(Type type, MemberInfo member) =>
        member.CustomAttributes.Any(attribute => attribute.AttributeType.FullName == "MessagePack.IgnoreMemberAttribute")
        || member.IsDefined(typeof(IgnoreDataMemberAttribute))
        || (type.IsDefined(typeof(DataContractAttribute)) && !member.IsDefined(typeof(DataMemberAttribute))
            && !member.CustomAttributes.Any(attribute => attribute.AttributeType.FullName == "MessagePack.KeyAttribute"));

    private static Treatment TreatmentBy(NewtonsoftSerializer newtonsoft, Type type, MemberInfo member)
    {
        if (newtonsoft.Converters.Any(converter => converter.CanWrite && converter.CanConvert(type))
            || newtonsoft.ContractResolver.ResolveContract(type) is not JsonObjectContract { Converter: not { CanWrite: true } } contract
            || contract.MemberSerialization == Newtonsoft.Json.MemberSerialization.Fields)
        {
            return new(IsConverted: true);
        }

        // Extension data counts as ignored, although it is written.
        if (member.GetCustomAttribute<Newtonsoft.Json.JsonExtensionDataAttribute>() is { WriteData: true })
            return default;
        if (contract.Properties.FirstOrDefault(each => each.UnderlyingName == member.Name) is not { Ignored: false, Readable: true } property)
            return new(IsHidden: true);
        return new(
            IsConverted: property.Converter is { CanWrite: true } && IsCustom(property.Converter),
            ShouldSerialize: (property.ShouldSerialize ?? property.GetIsSpecified) is null
                ? null
                : (owner, _) => property.ShouldSerialize?.Invoke(owner) != false && property.GetIsSpecified?.Invoke(owner) != false);
    }

    private (string Serializer, Func<MemberInfo, Treatment>? Treat) RuleOf(IHubProtocol protocol, Type type) => protocol switch
    {
        { Name: "messagepack" } => ("MessagePack", member => new(IsHiddenByMessagePack(type, member))),
        _ when protocol.GetType().GetProperty("PayloadSerializer")?.GetValue(protocol) is NewtonsoftSerializer newtonsoft =>
            ("Newtonsoft.Json", member => TreatmentBy(newtonsoft, type, member)),
        { Name: "json" } => ("AddJsonProtocol", member => TreatmentByHubJson(type, member)),
        _ => (protocol.Name, null),
    };

    // Rooms add public fields on purpose, and a source-generated context need not know a type that only a room writes.
    private Treatment TreatmentByHubJson(Type type, MemberInfo member)
    {
        if ((member is FieldInfo && !HubJson.IncludeFields) || HubJson.TypeInfoResolver!.GetTypeInfo(type, HubJson) is not { } contract)
            return default;
        if (contract.Kind != JsonTypeInfoKind.Object)
            return new(IsConverted: true);
        return contract.Properties.FirstOrDefault(property => (property.AttributeProvider as MemberInfo)?.Name == member.Name) is { Get: not null } own
            ? new(IsConverted: IsCustom(own.CustomConverter), ShouldSerialize: own.ShouldSerialize)
            : new(IsHidden: true);
    }

    private void WarnOfOtherClients(Type type, MemberInfo member, string serializer)
    {
        if (!_warned.TryAdd((type, member.Name), true))
            return;
        new GuardedLogger(services.GetRequiredService<ILoggerFactory>().CreateLogger(Category)).LogWarning(
            "{Type}.{Member} is left out of views and published values for the clients of all protocols, because {Serializer} hides it. "
            + "Add System.Text.Json's [JsonIgnore] to confirm that, or its [JsonInclude] to send the member",
            type.Name,
            member.Name,
            serializer);
    }
}
