using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ClusterActors.Rooms.Json;

/// <summary>Writes values for readers outside their room, with the shapes that a state can have. <see cref="ValueReader"/> reads them. Thread-safe.</summary>
/// <remarks>The .NET client shares this file, to know which entries its protocol cannot read.</remarks>
internal sealed class ValueWriter
{
    private readonly JsonSerializerOptions _declared;
    private readonly JsonSerializerOptions _options;
    private readonly JsonSerializerOptions? _withFields;

    /// <param name="chosen">The user's options.</param>
    /// <param name="contracts">Finds derived types.</param>
    /// <param name="isExact">Whether to add only derived types to the options, and neither fields nor numbers such as NaN.</param>
    /// <param name="whole">A type that never hides the members of its derived types.</param>
    public ValueWriter(JsonSerializerOptions chosen, RoomContracts contracts, bool isExact = false, Type? whole = null)
    {
        _declared = new(chosen) { TypeInfoResolver = JsonTypeInfoResolver.Combine(chosen.TypeInfoResolver, new DefaultJsonTypeInfoResolver()) };
        if (!isExact)
            _declared.NumberHandling |= JsonNumberHandling.AllowNamedFloatingPointLiterals;
        _options = WithDerivedTypes(_declared);
        _withFields = isExact || chosen.IncludeFields ? null : WithDerivedTypes(new(_declared) { IncludeFields = true });

        JsonSerializerOptions WithDerivedTypes(JsonSerializerOptions options) => whole is null ? Add(options, null) : Add(Add(options, null), whole);

        JsonSerializerOptions Add(JsonSerializerOptions options, Type? only)
        {
            options.MakeReadOnly();
            return new(options) { Converters = { new DerivedTypeWriter(options, contracts, only) } };
        }
    }

    public byte[] Write(object? value, Type type)
    {
        try
        {
            return JsonSerializer.SerializeToUtf8Bytes(value, type, _withFields ?? _options);
        }
        catch (Exception failure) when (_withFields is not null && failure is InvalidOperationException or NotSupportedException or JsonException)
        {
            // A field can be a delegate, close a cycle or share its name with a property. Such a type is written without its fields.
            return JsonSerializer.SerializeToUtf8Bytes(value, type, _options);
        }
    }

    /// <summary>Whether a value of a type can be or contain one whose class is named in its JSON.</summary>
    public bool HasDerivedTypes(Type type) => Contains(type, NamesItsClass, []);

    /// <summary>Whether a value of a type can be or contain one that only System.Text.Json can carry: a derived type, or JSON itself.</summary>
    public bool NeedsSystemJson(Type type) => Contains(type, contract => NamesItsClass(contract) || IsJson(contract.Type), []);

    // A member that is declared as object is read as a JsonElement.
    private static bool IsJson(Type type) =>
        type == typeof(JsonElement) || type == typeof(JsonDocument) || type == typeof(object) || type.IsAssignableTo(typeof(JsonNode));

    private bool NamesItsClass(JsonTypeInfo contract) =>
        contract.PolymorphismOptions is not null || _options.Converters.OfType<DerivedTypeWriter>().Any(derived => derived.CanConvert(contract.Type));

    private bool Contains(Type type, Func<JsonTypeInfo, bool> matches, HashSet<Type> seen)
    {
        try
        {
            // MessagePack has a way of its own to carry derived types.
            return seen.Add(type)
                && !type.CustomAttributes.Any(attribute => attribute.AttributeType.FullName == "MessagePack.UnionAttribute")
                && _declared.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type) is var contract
                && (matches(contract)
                    || (contract.ElementType is { } item && Contains(item, matches, seen))
                    || contract.Properties.Any(property => property.Get is not null && Contains(property.PropertyType, matches, seen)));
        }
        catch (Exception failure) when (failure is InvalidOperationException or NotSupportedException or ArgumentException)
        {
            // The type has no JSON contract. That is reported when a value of it is written.
            return false;
        }
    }
}
