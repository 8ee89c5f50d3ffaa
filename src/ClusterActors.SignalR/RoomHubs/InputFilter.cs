using System.Buffers;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Json;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>The names that the JSON of an object can have in an input.</summary>
/// <param name="Members">The members that are read, with the types that describe their JSON.</param>
/// <param name="Computed">The members that the server sends, and that store nothing.</param>
/// <param name="Tags">The discriminators with which the server sends this type as one of its bases.</param>
internal sealed record InputShape(Dictionary<string, Type> Members, HashSet<string> Computed, (string Name, object Value)[] Tags);

/// <summary>Prepares a page's JSON for the serializer. Thread-safe.</summary>
/// <remarks>
/// It removes what the server has added to a value, so that a page can send back a part of a view. It also refuses the numbers that the
/// page may have rounded, because only the JSON tells whether they have arrived as strings.
/// </remarks>
/// <param name="input">The options that read inputs.</param>
/// <param name="output">The options that describe what pages receive.</param>
internal sealed class InputFilter(JsonSerializerOptions input, JsonSerializerOptions output)
{
    /// <summary>One walk through an input. Without a writer, it only checks.</summary>
    private sealed class Pass(Utf8JsonWriter? writer)
    {
        public Utf8JsonWriter? Writer => writer;

        public bool HasRemoved { get; set; }
    }

    // It stands for any JSON that no contract describes.
    private static readonly Type Opaque = typeof(JsonElement);

    private readonly ConcurrentDictionary<Type, InputShape> _shapes = new();

    public InputShape ShapeOf(Type type) => _shapes.GetOrAdd(type, static (type, self) => self.FindShape(type), this);

    /// <exception cref="RoomException">The JSON has a number that may have been rounded, or an invalid name.</exception>
    public ReadOnlySpan<byte> Apply(JsonElement json, Type type)
    {
        // Most inputs lose nothing, so the first pass writes no copy.
        var check = new Pass(writer: null);
        try
        {
            if (Copy(json, type, check) is { } fault)
                throw fault.ToRefusal();
        }
        catch (InvalidOperationException)
        {
            throw new InputFault("", "A name is not valid Unicode.").ToRefusal();
        }

        if (!check.HasRemoved)
            return JsonMarshal.GetRawUtf8Value(json);
        var copy = new ArrayBufferWriter<byte>(JsonMarshal.GetRawUtf8Value(json).Length);
        using (var writer = new Utf8JsonWriter(copy))
            _ = Copy(json, type, new Pass(writer));
        return copy.WrittenSpan;
    }

    // A nullable struct and an option of F# have the JSON of their value.
    private static Type ValueTypeOf(Type type) =>
        Nullable.GetUnderlyingType(type) is not null || JsonParts.IsOption(type) ? ValueTypeOf(type.GenericTypeArguments[0]) : type;

    private static bool IsFloatingPoint(Type type) => ValueTypeOf(type) is var kind && (kind == typeof(double) || kind == typeof(float));

    private static bool IsTag(JsonElement json, object? discriminator) => (json.ValueKind, discriminator) switch
    {
        (JsonValueKind.String, string name) => json.ValueEquals(name),
        (JsonValueKind.Number, int number) => json.TryGetInt32(out var sent) && sent == number,
        _ => false,
    };

    // The value of a member with a private setter or a field would be lost, so such a member stays unknown.
    private static bool IsComputed(JsonPropertyInfo property) => property is { Get: not null, Set: null, AssociatedParameter: null }
        && (property.AttributeProvider is not MemberInfo member || (member is PropertyInfo { SetMethod: null } && RoomContracts.FieldOf(member) is null));

    private static IEnumerable<Type> BasesOf(Type type) => type.BaseType is { } parent ? BasesOf(parent).Prepend(parent) : [];

    private InputShape FindShape(Type type)
    {
        var names = input.PropertyNameCaseInsensitive ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal;
        var members = new Dictionary<string, Type>(names);
        foreach (var property in input.GetTypeInfo(type).Properties.Where(PageContracts.IsRead))
            members[property.Name] = property.CustomConverter is null || IsFloatingPoint(property.PropertyType) ? property.PropertyType : Opaque;

        var tags =
            from parent in BasesOf(type).Concat(type.GetInterfaces())
            where !RoomContracts.IsFramework(parent) && !OwnJsonTypes.IsOwn(parent)
            let polymorphism = SentAs(parent)?.PolymorphismOptions
            from derived in polymorphism?.DerivedTypes ?? []
            where derived.DerivedType == type && derived.TypeDiscriminator is not null
            select (polymorphism!.TypeDiscriminatorPropertyName, derived.TypeDiscriminator!);
        return new(members, new(SentAs(type)?.Properties.Where(IsComputed).Select(property => property.Name) ?? [], names), [.. tags.Distinct()]);
    }

    // Unlike the options, their resolver does not need the contracts of the type's parts.
    private JsonTypeInfo? SentAs(Type type)
    {
        try
        {
            return output.TypeInfoResolver!.GetTypeInfo(type, output);
        }
        catch (Exception failure) when (failure is InvalidOperationException or NotSupportedException)
        {
            // The server cannot send any value as this type.
            return null;
        }
    }

    private InputFault? Copy(JsonElement json, Type type, Pass pass)
    {
        if (json.ValueKind is JsonValueKind.Object or JsonValueKind.Array)
        {
            var contract = input.GetTypeInfo(ValueTypeOf(type));
            return json.ValueKind == JsonValueKind.Object ? CopyObject(json, contract, pass) : CopyArray(json, contract.ElementType ?? Opaque, pass);
        }

        if (json.ValueKind == JsonValueKind.Number && !ExactNumbers.IsSafe(json) && !IsFloatingPoint(type))
            return new("", ExactNumbers.Remedy);
        pass.Writer?.WriteRawValue(JsonMarshal.GetRawUtf8Value(json), skipInputValidation: true);
        return null;
    }

    private InputFault? CopyArray(JsonElement json, Type itemType, Pass pass)
    {
        pass.Writer?.WriteStartArray();
        foreach (var (index, item) in json.EnumerateArray().Index())
        {
            if (Copy(item, itemType, pass) is { } fault)
                return fault.Under($"[{index}]");
        }

        pass.Writer?.WriteEndArray();
        return null;
    }

    private InputFault? CopyObject(JsonElement json, JsonTypeInfo contract, Pass pass)
    {
        string? discriminator = null;
        if (contract.PolymorphismOptions is { } polymorphism && json.TryGetProperty(polymorphism.TypeDiscriminatorPropertyName, out var tag)
            && polymorphism.DerivedTypes.FirstOrDefault(each => IsTag(tag, each.TypeDiscriminator)).DerivedType is { } derived)
        {
            (contract, discriminator) = (input.GetTypeInfo(derived), polymorphism.TypeDiscriminatorPropertyName);
        }

        var shape = contract.Kind == JsonTypeInfoKind.Object ? ShapeOf(contract.Type) : null;
        pass.Writer?.WriteStartObject();
        foreach (var member in json.EnumerateObject())
        {
            var name = member.Name;
            var type = shape is null ? contract.ElementType : shape.Members.GetValueOrDefault(name);
            if (type is null && name != discriminator && shape is not null
                && (shape.Computed.Contains(name) || shape.Tags.Any(own => own.Name == name && IsTag(member.Value, own.Value))))
            {
                pass.HasRemoved = true;
                continue;
            }

            pass.Writer?.WritePropertyName(name);
            if (Copy(member.Value, type ?? Opaque, pass) is { } fault)
                return fault.Under($".{name}");
        }

        pass.Writer?.WriteEndObject();
        return null;
    }
}
