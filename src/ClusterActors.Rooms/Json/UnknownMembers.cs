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
    /// <summary>Lists the unknown members at any depth.</summary>
    /// <remarks>The value of a union is unknown as a whole if its case is not found, as under another naming policy.</remarks>
    public static IEnumerable<(string Path, JsonNode? Value)> Find(JsonNode? json, JsonTypeInfo contract)
    {
        (json, contract) = JsonParts.CaseOf(json, contract);
        if (contract.Kind == JsonTypeInfoKind.Union && json is JsonObject or JsonArray)
            return [(json.GetPath(), json)];
        return JsonParts.Of(json, contract)
            .SelectMany(part => part.Contract is null ? [(part.Value?.GetPath() ?? part.Name, part.Value)] : Find(part.Value, part.Contract));
    }

    /// <summary>Adds the unknown members of a stored value to the value that replaces it.</summary>
    /// <exception cref="RefusedException">It is unclear to which item of a list some of them belong, or their object has moved.</exception>
    public static void CarryOver(JsonNode? stored, JsonNode? next, JsonTypeInfo contract)
    {
        HashSet<JsonNode> kept = [];
        CarryOver(stored, next, contract, kept);
        CheckNoneHasMoved(stored, next, contract, kept);
    }

    private static void CarryOver(JsonNode? stored, JsonNode? next, JsonTypeInfo contract, HashSet<JsonNode> kept)
    {
        if (contract.Kind == JsonTypeInfoKind.Union)
        {
            var (was, now) = (JsonParts.CaseOf(stored, contract), JsonParts.CaseOf(next, contract));
            if (was.Contract == now.Contract && now.Contract.Kind != JsonTypeInfoKind.Union)
                CarryOver(was.Json, now.Json, now.Contract, kept);
        }
        else if (stored is JsonArray storedItems && next is JsonArray nextItems && contract.Kind == JsonTypeInfoKind.Enumerable)
        {
            kept.Add(stored);
            if (Find(stored, contract).Any())
                CarryOverItems(storedItems, nextItems, JsonParts.ContractOf(contract.ElementType!, contract), kept);
        }
        else if (stored is JsonObject before && next is JsonObject after && IsSameEntity(before, after, contract))
        {
            kept.Add(stored);
            foreach (var part in JsonParts.Of(before, contract))
            {
                if (part.Contract is null)
                    after.TryAdd(part.Name, part.Value?.DeepClone());
                else
                    CarryOver(part.Value, after[part.Name], part.Contract, kept);
            }
        }
    }

    private static bool IsSameEntity(JsonObject before, JsonObject after, JsonTypeInfo contract) =>
        JsonParts.DerivedContract(before, contract) == JsonParts.DerivedContract(after, contract)
        && (before.Parent is null || contract.Kind != JsonTypeInfoKind.Object
            || JsonParts.KeyOf(before, contract) is not (JsonParts.Id, _) || JsonParts.KeyOf(before, contract) == JsonParts.KeyOf(after, contract));

    /// <summary>Pairs the items by their content, then by their key, and a single changed item without a key by its position.</summary>
    private static void CarryOverItems(JsonArray stored, JsonArray next, JsonTypeInfo contract, HashSet<JsonNode> kept)
    {
        var byContent = next.OfType<JsonNode>().GroupBy(item => item.ToJsonString()).ToDictionary(same => same.Key, same => new Queue<JsonNode>(same));
        var changed = new List<JsonNode>();
        foreach (var item in stored.OfType<JsonNode>())
        {
            if (byContent.TryGetValue(JsonParts.KnownJsonOf(item, contract), out var same) && same.TryDequeue(out var unchanged))
                CarryOver(item, unchanged, contract, kept);
            else
                changed.Add(item);
        }

        var added = byContent.Values.SelectMany(items => items).ToHashSet();
        var addedByKey = added.ToLookup(item => JsonParts.KeyOf(item, contract));
        var unpaired = new List<JsonNode>();
        foreach (var namesakes in changed.GroupBy(item => JsonParts.KeyOf(item, contract)))
        {
            if (namesakes.ToList() is [var item] && addedByKey[namesakes.Key].ToList() is [var successor]
                && (namesakes.Key is not null || item.GetElementIndex() == successor.GetElementIndex()))
            {
                added.Remove(successor);
                CarryOver(item, successor, contract, kept);
            }
            else if (namesakes.Key is not (JsonParts.Id, _) || addedByKey.Contains(namesakes.Key))
            {
                unpaired.AddRange(namesakes);
            }
        }

        // If nothing was added, the remaining items were removed, or have left the list.
        if (added.Count > 0 && unpaired.SelectMany(item => Find(item, contract)).FirstOrDefault() is { Path: { } path })
            throw WouldLose(path, $"it is unclear to which item of the changed list it belongs. Give {contract.Type.Name} an Id, or declare the member.");
    }

    /// <summary>Throws if an object has left its place with unknown members, and one like it has appeared elsewhere.</summary>
    private static void CheckNoneHasMoved(JsonNode? stored, JsonNode? next, JsonTypeInfo contract, HashSet<JsonNode> kept)
    {
        var gone = JsonParts.ObjectsIn(stored, contract).Where(each => !kept.Contains(each.Json) && FirstValueIn(each) is not null).ToList();
        if (gone.Count == 0)
            return;
        var types = gone.Select(TypeOf).ToHashSet();
        var goneObjects = gone.Select(each => each.Json).ToHashSet();
        var stayed = CountLikenesses(JsonParts.ObjectsIn(stored, contract).Where(each => !goneObjects.Contains(each.Json)));
        var present = CountLikenesses(JsonParts.ObjectsIn(next, contract));
        foreach (var each in gone)
        {
            // An item without a key may have changed on its way. A member without one is only a part of the object that has gone with it.
            var hasKey = JsonParts.KeyOf(each.Json, each.Contract) is not null;
            var hasLeftItself = each.Json.Parent is { } parent && kept.Contains(parent);
            var isItem = each.Json.Parent is JsonArray;
            var mayHaveMoved = (hasKey || hasLeftItself || isItem) && HasAppeared((TypeOf(each), IdentityOf(each)));
            if (mayHaveMoved || (!hasKey && hasLeftItself && isItem && HasAppeared((TypeOf(each), null))))
                throw WouldLose(FirstValueIn(each)!, $"its {TypeOf(each).Name} seems to move to another place, where it would lack it. Declare the member.");
        }

        bool HasAppeared((Type, string?) likeness) => present.GetValueOrDefault(likeness) > stayed.GetValueOrDefault(likeness);

        // Each object counts for its identity and for its type.
        Dictionary<(Type, string?), int> CountLikenesses(IEnumerable<(JsonObject Json, JsonTypeInfo Contract)> objects) => objects
            .Where(each => types.Contains(TypeOf(each)))
            .SelectMany(each => new (Type, string?)[] { (TypeOf(each), IdentityOf(each)), (TypeOf(each), null) })
            .CountBy(likeness => likeness)
            .ToDictionary();
    }

    private static string? FirstValueIn((JsonObject Json, JsonTypeInfo Contract) each) =>
        Find(each.Json, each.Contract).FirstOrDefault(member => member.Value is not null).Path;

    private static Type TypeOf((JsonObject Json, JsonTypeInfo Contract) each) => JsonParts.DerivedContract(each.Json, each.Contract).Type;

    private static string IdentityOf((JsonObject Json, JsonTypeInfo Contract) each) =>
        JsonParts.KeyOf(each.Json, each.Contract)?.Value ?? JsonParts.KnownJsonOf(each.Json, JsonParts.DerivedContract(each.Json, each.Contract));

    private static RefusedException WouldLose(string path, string problem) => new(
        RoomStatus.Failed,
        $"The stored value has the member {path}, which this release does not know, and {problem} To drop it, declare it with [JsonIgnore].");
}
