using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Json;

/// <summary>Keeps a stored value from opening with an empty member, while that member's value is stored under an earlier name.</summary>
/// <remarks>The sign of that is an object that has an unknown member, and lacks a constructor parameter that has no default.</remarks>
internal static class RenamedMembers
{
    /// <param name="json">The stored JSON.</param>
    /// <param name="type">Its declared type.</param>
    /// <param name="read">The value that was read from it.</param>
    /// <param name="lastRemedy">Continues the list of remedies after "or".</param>
    /// <exception cref="JsonException">A member seems to have been renamed.</exception>
    public static void Check(byte[] json, Type type, ReadValue read, string lastRemedy = "restore the earlier type")
    {
        if (!read.Unknown.Any())
            return;
        foreach (var (members, declared) in JsonParts.ObjectsIn(RoomJson.Parse(json), read.Dialect.Options.GetTypeInfo(type)))
        {
            // The name of a derived type that this release does not know is no member.
            var unknown = JsonParts.Of(members, declared).Where(part => part is { Contract: null, Value: not null, Name: not "$type" }).ToList();
            if (unknown.Count == 0)
                continue;
            var contract = JsonParts.DerivedContract(members, declared);
            foreach (var property in contract.Properties.Where(property => !members.Any(member => JsonParts.IsNamed(property, member.Key))))
            {
                if (RequiredParameterOf(property) is { } parameter && IsAlwaysWritten(property)
                    && unknown.Find(part => MayBeValueOf(property, part.Value!, contract)).Value is { } value)
                {
                    throw new JsonException(
                        $"The JSON has the unknown member {value.GetPath()}, and lacks {contract.Type.Name}.{parameter.Name}. If you have renamed it, "
                        + $"keep the stored name with [JsonPropertyName], or {lastRemedy}. If it is a new member, give it a default value.");
                }
            }
        }
    }

    private static ParameterInfo? RequiredParameterOf(JsonPropertyInfo property)
    {
        // The serializer fills a struct through its properties, and not through its constructor.
        var parameter = property.AssociatedParameter?.AttributeProvider as ParameterInfo
            ?? (property is { DeclaringType.IsValueType: true, AttributeProvider: MemberInfo member } && property.DeclaringType.GetConstructors() is [var only]
                ? Array.Find(only.GetParameters(), each => member.Name.Equals(each.Name, StringComparison.OrdinalIgnoreCase))
                : null);
        return parameter is { HasDefaultValue: false } ? parameter : null;
    }

    private static bool IsAlwaysWritten(JsonPropertyInfo property) =>
        property is { Get: not null, ShouldSerialize: null } && property.Options.DefaultIgnoreCondition switch
        {
            JsonIgnoreCondition.WhenWritingDefault => false,
            JsonIgnoreCondition.WhenWritingNull => !property.IsGetNullable,
            _ => true,
        };

    // A nullable member is often added without a default, so only a value of its type counts against it.
    private static bool MayBeValueOf(JsonPropertyInfo property, JsonNode value, JsonTypeInfo owner)
    {
        try
        {
            return !property.IsGetNullable || property.CustomConverter is not null
                || value.Deserialize(JsonParts.ContractOf(property.PropertyType, owner)) is not null;
        }
        catch (Exception failure) when (!OutOfMemory.HasCaused(failure))
        {
            // The constructors and converters of the type can throw anything.
            return false;
        }
    }
}
