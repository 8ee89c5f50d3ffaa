using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Json;

/// <summary>A member, an entry or an item.</summary>
/// <param name="Name">The name under which the running code writes it.</param>
/// <param name="Value">Its value.</param>
/// <param name="Contract">Its contract; <see langword="null"/> if it is unknown.</param>
internal readonly record struct JsonPart(string Name, JsonNode? Value, JsonTypeInfo? Contract);

/// <summary>Goes through JSON along the contracts of the running code.</summary>
internal static class JsonParts
{
    /// <summary>The key that certainly tells one object from another.</summary>
    public const string Id = "id";

    private static readonly string[] Keys = [Id, "key", "name"];
    private static readonly JsonSerializerOptions Deep = new(JsonSerializerOptions.Default) { MaxDepth = RawJson.Deep.MaxDepth };

    /// <summary>Lists the direct parts of a value. It leaves out the members that the running code computes, ignores or converts.</summary>
    public static IEnumerable<JsonPart> Of(JsonNode? json, JsonTypeInfo contract) => (json, contract.Kind) switch
    {
        (JsonArray items, JsonTypeInfoKind.Enumerable) => items.Select(item => new JsonPart("", item, ContractOf(contract.ElementType!, contract))),
        (JsonObject entries, JsonTypeInfoKind.Dictionary) =>
            entries.Select(entry => new JsonPart(entry.Key, entry.Value, ContractOf(contract.ElementType!, contract))),
        (JsonObject members, JsonTypeInfoKind.Object) => MembersOf(members, contract),
        (_, JsonTypeInfoKind.Union) when CaseOf(json, contract) is var (value, chosen) && chosen.Kind != JsonTypeInfoKind.Union => Of(value, chosen),
        _ => [],
    };

    /// <summary>Lists the objects in a value at any depth, the outer ones first, each with its declared contract.</summary>
    public static IEnumerable<(JsonObject Json, JsonTypeInfo Contract)> ObjectsIn(JsonNode? json, JsonTypeInfo contract)
    {
        (json, contract) = CaseOf(json, contract);
        var inner = Of(json, contract).SelectMany(part => part.Contract is null ? [] : ObjectsIn(part.Value, part.Contract));
        return json is JsonObject members && contract.Kind == JsonTypeInfoKind.Object ? inner.Prepend((members, contract)) : inner;
    }

    /// <summary>Returns the <c>Id</c>, <c>Key</c> or <c>Name</c> of an object. An enum is the same key as a number and as a name.</summary>
    public static (string Name, string Value)? KeyOf(JsonNode item, JsonTypeInfo contract)
    {
        foreach (var key in Keys)
        {
            foreach (var (name, value) in item as JsonObject ?? [])
            {
                if (value is not JsonValue || !name.Equals(key, StringComparison.OrdinalIgnoreCase))
                    continue;
                var declared = Of(item, contract).FirstOrDefault(part => part.Value == value).Contract;
                return (key, declared is { Type.IsEnum: true } ? KnownJsonOf(value, declared) : value.ToJsonString());
            }
        }

        return null;
    }

    /// <summary>Returns a value as the running code writes it, without its unknown members.</summary>
    public static string KnownJsonOf(JsonNode json, JsonTypeInfo contract) =>
        JsonSerializer.SerializeToNode(json.Deserialize(contract), contract)!.ToJsonString();

    /// <summary>Whether a name in JSON is that of a property.</summary>
    public static bool IsNamed(JsonPropertyInfo property, string name) =>
        property.Name.Equals(name, property.Options.PropertyNameCaseInsensitive ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal);

    /// <summary>Returns the contract of the derived type that an object names, or else the declared one.</summary>
    public static JsonTypeInfo DerivedContract(JsonObject json, JsonTypeInfo contract) =>
        contract.PolymorphismOptions is { } derived && json[derived.TypeDiscriminatorPropertyName]?.ToString() is { } name
        && derived.DerivedTypes.FirstOrDefault(type => type.TypeDiscriminator?.ToString() == name).DerivedType is { } type
            ? ContractOf(type, contract)
            : contract;

    /// <summary>Returns the JSON and the contract of the case that a union's object or array has. Any other value is returned as it is.</summary>
    public static (JsonNode? Json, JsonTypeInfo Contract) CaseOf(JsonNode? json, JsonTypeInfo contract) =>
        json is JsonObject or JsonArray && UnionCases.Of(contract)?.Open(JsonElement.Parse(json.ToJsonString(Deep), RawJson.Deep)).Case is { } type
            ? CaseOf(UnionCases.Unwrap(json), ContractOf(type, contract))
            : (json, contract);

    /// <summary>Returns the contract of a part. A nullable struct and an option of F# have the JSON of their value.</summary>
    public static JsonTypeInfo ContractOf(Type type, JsonTypeInfo sibling) => Nullable.GetUnderlyingType(type) is not null || IsOption(type)
        ? ContractOf(type.GenericTypeArguments[0], sibling)
        : sibling.Options.GetTypeInfo(type);

    /// <summary>Whether a type is an option of F#, whose JSON is null or that of its value.</summary>
    public static bool IsOption(Type type) =>
        type.IsGenericType && type is { Namespace: "Microsoft.FSharp.Core", Name: "FSharpOption`1" or "FSharpValueOption`1" };

    private static IEnumerable<JsonPart> MembersOf(JsonObject members, JsonTypeInfo contract)
    {
        var properties = DerivedContract(members, contract).Properties;
        foreach (var (name, value) in members)
        {
            var property = properties.FirstOrDefault(property => !property.IsExtensionData && IsNamed(property, name));
            var isMetadata = name is "$id" or "$ref" || name == contract.PolymorphismOptions?.TypeDiscriminatorPropertyName;
            if (property is { CustomConverter: null } and ({ Set: not null } or { AssociatedParameter: not null }))
                yield return new JsonPart(property.Name, value, ContractOf(property.PropertyType, contract));
            else if (property is null && !isMetadata && !properties.Any(other => other.IsExtensionData))
                yield return new JsonPart(name, value, null);
        }
    }
}
