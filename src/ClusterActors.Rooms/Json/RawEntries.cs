using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Json;

/// <summary>Removes from the stored JSON of a history entry what clients would not get if it were read as its class. Thread-safe.</summary>
/// <param name="published">The application's options for clients.</param>
/// <param name="inspect">Hides what the hubs' protocols hide.</param>
internal sealed class RawEntries(JsonSerializerOptions published, Action<JsonTypeInfo>? inspect)
{
    private readonly ConcurrentDictionary<Type, Dictionary<string, JsonPropertyInfo>> _shown = new();

    private JsonSerializerOptions Options => field ??= new(published)
    {
        IncludeFields = true,
        TypeInfoResolver = JsonTypeInfoResolver.Combine(published.TypeInfoResolver, new DefaultJsonTypeInfoResolver()),
    };

    /// <summary>Returns a function that removes the hidden members of an entry at any depth. A member that its class does not have stays.</summary>
    /// <param name="classes">The contracts that may have written the entry.</param>
    public Action<JsonNode?> FilterOf(JsonTypeInfo[] classes) => json => Array.ForEach(classes, stored => Hide(json, stored));

    // An earlier release may have had another naming policy.
    private static bool IsSpelling(string name, string other) => LettersOf(name).SequenceEqual(LettersOf(other));

    private static IEnumerable<char> LettersOf(string name) => name.Where(letter => letter is not ('_' or '-')).Select(char.ToUpperInvariant);

    private static bool IsMet(JsonPropertyInfo shown, Lazy<object?> owner)
    {
        try
        {
            return shown.ShouldSerialize is not { } condition || (owner.Value is { } value && condition(value, shown.Get!(value)));
        }
        catch (Exception failure) when (!OutOfMemory.HasCaused(failure))
        {
            // The entry no longer fits its class, so it is not known whether the condition holds.
            return false;
        }
    }

    private void Hide(JsonNode? json, JsonTypeInfo stored)
    {
        (json, stored) = JsonParts.CaseOf(json, stored);
        if (json is JsonObject members && stored.Kind == JsonTypeInfoKind.Object)
        {
            HideMembers(members, stored);
            return;
        }

        foreach (var part in JsonParts.Of(json, stored))
            Hide(part.Value, part.Contract!);
    }

    private void HideMembers(JsonObject members, JsonTypeInfo declared)
    {
        var stored = JsonParts.DerivedContract(members, declared);
        var shown = _shown.GetOrAdd(stored.Type, ShownMembersOf);
        var owner = new Lazy<object?>(() => members.Deserialize(stored));
        List<(string Name, JsonPropertyInfo Property, bool IsShown)> known = [];
        foreach (var (name, _) in members)
        {
            var property = stored.Properties.FirstOrDefault(each => each.Name == name)
                ?? stored.Properties.FirstOrDefault(each => IsSpelling(each.Name, name))
                ?? stored.Properties.FirstOrDefault(each => each.IsExtensionData);
            if (property?.AttributeProvider is MemberInfo member)
                known.Add((name, property, shown.TryGetValue(member.Name, out var sent) && IsMet(sent, owner)));
        }

        foreach (var (name, property, isShown) in known)
        {
            if (!isShown)
                members.Remove(name);
            else if (property is { CustomConverter: null, IsExtensionData: false })
                Hide(members[name], JsonParts.ContractOf(property.PropertyType, stored));
        }
    }

    private Dictionary<string, JsonPropertyInfo> ShownMembersOf(Type type)
    {
        // The inspection removes the getter of a hidden member, and replaces that of one which a protocol would mask.
        var contract = Options.TypeInfoResolver!.GetTypeInfo(type, Options)!;
        var getters = contract.Properties.Select(property => (Property: property, property.Get)).ToList();
        inspect?.Invoke(contract);
        return getters.Where(each => each.Get is not null && each.Get == each.Property.Get && each.Property.AttributeProvider is MemberInfo)
            .Select(each => KeyValuePair.Create(((MemberInfo)each.Property.AttributeProvider!).Name, each.Property))
            .DistinctBy(each => each.Key)
            .ToDictionary();
    }
}
