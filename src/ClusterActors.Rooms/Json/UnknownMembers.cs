using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Json;

/// <summary>Finds the members of a JSON value that the running code does not have, and carries them over into a changed value.</summary>
/// <remarks>
/// An item of a list is recognized if it is unchanged, has the same <c>Id</c>, <c>Key</c> or <c>Name</c>, or is the only changed item and
/// stays at its index.
/// </remarks>
internal static class UnknownMembers
{
    /// <summary>A member, an entry or an item.</summary>
    /// <param name="Name">The name under which the running code writes it.</param>
    /// <param name="Value">Its value.</param>
    /// <param name="Contract">Its contract; <see langword="null"/> if it is unknown.</param>
    private readonly record struct Child(string Name, JsonNode? Value, JsonTypeInfo? Contract);

    private const string Id = "id";

    private static readonly string[] Keys = [Id, "key", "name"];

    /// <summary>Lists the unknown members at any depth.</summary>
    public static IEnumerable<(string Path, JsonNode? Value)> Find(JsonNode? json, JsonTypeInfo contract) =>
        ChildrenOf(json, contract)
            .SelectMany(child => child.Contract is null ? [(child.Value?.GetPath() ?? child.Name, child.Value)] : Find(child.Value, child.Contract));

    /// <summary>Adds the unknown members of a stored value to the value that replaces it.</summary>
    /// <exception cref="RefusedException">It is unclear to which item of a list some of them belong.</exception>
    public static void CarryOver(JsonNode? stored, JsonNode? next, JsonTypeInfo contract)
    {
        if (stored is JsonArray storedItems && next is JsonArray nextItems && contract.Kind == JsonTypeInfoKind.Enumerable)
        {
            if (Find(stored, contract).Any())
                CarryOverItems(storedItems, nextItems, ContractOf(contract.ElementType!, contract));
        }
        else if (stored is JsonObject before && next is JsonObject after && IsSameEntity(before, after, contract))
        {
            foreach (var child in ChildrenOf(before, contract))
            {
                if (child.Contract is null)
                    after.TryAdd(child.Name, child.Value?.DeepClone());
                else
                    CarryOver(child.Value, after[child.Name], child.Contract);
            }
        }
    }

    private static bool IsSameEntity(JsonObject before, JsonObject after, JsonTypeInfo contract) =>
        DerivedContract(before, contract) == DerivedContract(after, contract)
        && (before.Parent is null || contract.Kind != JsonTypeInfoKind.Object || KeyOf(before) is not (Id, _) || KeyOf(before) == KeyOf(after));

    /// <summary>Pairs the items by their content, then by their key, and a single changed item without a key by its position.</summary>
    private static void CarryOverItems(JsonArray stored, JsonArray next, JsonTypeInfo contract)
    {
        var byContent = next.OfType<JsonNode>().GroupBy(item => item.ToJsonString()).ToDictionary(same => same.Key, same => new Queue<JsonNode>(same));
        var changed = new List<JsonNode>();
        foreach (var item in stored.OfType<JsonNode>())
        {
            var known = JsonSerializer.SerializeToNode(item.Deserialize(contract), contract)!.ToJsonString();
            if (byContent.TryGetValue(known, out var same) && same.TryDequeue(out var unchanged))
                CarryOver(item, unchanged, contract);
            else
                changed.Add(item);
        }

        var added = byContent.Values.SelectMany(items => items).ToHashSet();
        var addedByKey = added.ToLookup(KeyOf);
        var unpaired = new List<JsonNode>();
        foreach (var namesakes in changed.GroupBy(KeyOf))
        {
            if (namesakes.ToList() is [var item] && addedByKey[namesakes.Key].ToList() is [var successor]
                && (namesakes.Key is not null || item.GetElementIndex() == successor.GetElementIndex()))
            {
                added.Remove(successor);
                CarryOver(item, successor, contract);
            }
            else if (namesakes.Key is not (Id, _) || addedByKey.Contains(namesakes.Key))
            {
                unpaired.AddRange(namesakes);
            }
        }

        // If nothing was added, the remaining items were removed.
        if (added.Count > 0 && unpaired.SelectMany(item => Find(item, contract)).FirstOrDefault() is { Path: { } path })
        {
            throw new RefusedException(
                RoomStatus.Failed,
                $"The stored state has the member {path}, which this release does not know, and it is unclear to which item of the changed list it belongs. "
                + $"Give {contract.Type.Name} an Id, or declare the member. To drop it, declare it with [JsonIgnore].");
        }
    }

    private static (string Name, string Value)? KeyOf(JsonNode item) => Keys
        .SelectMany(key => (item as JsonObject ?? [])
            .Where(member => member.Value is JsonValue && member.Key.Equals(key, StringComparison.OrdinalIgnoreCase))
            .Select(member => ((string, string)?)(key, member.Value!.ToJsonString())))
        .FirstOrDefault();

    private static IEnumerable<Child> ChildrenOf(JsonNode? json, JsonTypeInfo contract) => (json, contract.Kind) switch
    {
        (JsonArray items, JsonTypeInfoKind.Enumerable) => items.Select(item => new Child("", item, ContractOf(contract.ElementType!, contract))),
        (JsonObject entries, JsonTypeInfoKind.Dictionary) =>
            entries.Select(entry => new Child(entry.Key, entry.Value, ContractOf(contract.ElementType!, contract))),
        (JsonObject members, JsonTypeInfoKind.Object) => MembersOf(members, contract),
        _ => [],
    };

    private static IEnumerable<Child> MembersOf(JsonObject members, JsonTypeInfo contract)
    {
        var properties = DerivedContract(members, contract).Properties;
        var comparison = contract.Options.PropertyNameCaseInsensitive ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        foreach (var (name, value) in members)
        {
            var property = properties.FirstOrDefault(property => !property.IsExtensionData && property.Name.Equals(name, comparison));
            var isMetadata = name is "$id" or "$ref" || name == contract.PolymorphismOptions?.TypeDiscriminatorPropertyName;
            if (property is { CustomConverter: null } and ({ Set: not null } or { AssociatedParameter: not null }))
                yield return new Child(property.Name, value, ContractOf(property.PropertyType, contract));
            else if (property is null && !isMetadata && !properties.Any(other => other.IsExtensionData))
                yield return new Child(name, value, null);
        }
    }

    private static JsonTypeInfo DerivedContract(JsonObject json, JsonTypeInfo contract) =>
        contract.PolymorphismOptions is { } derived && json[derived.TypeDiscriminatorPropertyName]?.ToString() is { } name
        && derived.DerivedTypes.FirstOrDefault(type => type.TypeDiscriminator?.ToString() == name).DerivedType is { } type
            ? ContractOf(type, contract)
            : contract;

    // A nullable struct and an option of F# have the JSON of their value.
    private static JsonTypeInfo ContractOf(Type type, JsonTypeInfo sibling) =>
        Nullable.GetUnderlyingType(type) is not null || type is { Namespace: "Microsoft.FSharp.Core", Name: "FSharpOption`1" or "FSharpValueOption`1" }
            ? ContractOf(type.GenericTypeArguments[0], sibling)
            : sibling.Options.GetTypeInfo(type);
}
