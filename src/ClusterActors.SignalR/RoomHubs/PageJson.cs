using System.Collections;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Actors.Rooms;
using ClusterActors.Protocol;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Reads a page's input strictly, and writes replies and entries. All have the dialect of views, so a type has one JSON form. Thread-safe.</summary>
internal sealed class PageJson
{
    private readonly RoomContracts _contracts;
    private readonly PublishedJson _published;
    private readonly DerivedTypeWriter _derivedTypes;

    public PageJson(RoomOptions rooms, IEnumerable<RoomClass> classes)
    {
        rooms.Json.MakeReadOnly(populateMissingResolver: true);
        _contracts = RoomJson.ContractsOf(classes);
        _published = new PublishedJson(rooms, _contracts);
        var chosen = _published.Options;
        var resolver = JsonTypeInfoResolver.Combine(chosen.TypeInfoResolver, new DefaultJsonTypeInfoResolver());
        var declared = new JsonSerializerOptions(chosen) { TypeInfoResolver = resolver, IncludeFields = chosen.IncludeFields || rooms.PublishJson is null };
        declared.MakeReadOnly();
        _derivedTypes = new DerivedTypeWriter(declared, _contracts);
        Output = new PageContracts(new(declared) { TypeInfoResolver = resolver.WithAddedModifier(AddDerivedTypes) }, isInput: false);
        Input = new PageContracts(
            new(declared)
            {
                TypeInfoResolver = resolver.WithAddedModifier(MakeStrict),
                UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
                RespectRequiredConstructorParameters = false,
                RespectNullableAnnotations = true,
                AllowDuplicateProperties = false,
                AllowOutOfOrderMetadataProperties = true,
                ReferenceHandler = null,

                // A page that receives numbers as strings may send them back.
                NumberHandling = chosen.NumberHandling.HasFlag(JsonNumberHandling.WriteAsString) ? chosen.NumberHandling : JsonNumberHandling.Strict,
            },
            isInput: true);
    }

    public PageContracts Input { get; }

    /// <summary>Describes what <see cref="Write"/> and the views give.</summary>
    public PageContracts Output { get; }

    public JsonElement Write<T>(T value) => JsonElement.Parse(_published.WriteView(value), RawJson.Deep);

    /// <exception cref="RoomException">The input does not fit the type.</exception>
    public T Read<T>(JsonElement json, AnnotatedType type)
    {
        T? value;
        try
        {
            value = json.Deserialize<T>(Input.Options);
        }
        catch (JsonException failure)
        {
            // The serializer adds a position in a text that the page has never seen.
            throw Invalid(failure.Path ?? "$", failure.Message.Split(" Path: ")[0]);
        }
        catch (NotSupportedException)
        {
            throw Invalid("$", "A value cannot be created. Give a value of an abstract type its $type.");
        }
        catch (Exception failure) when (failure is ArgumentException or FormatException or OverflowException)
        {
            // The text of a constructor or a converter is not meant for users.
            throw Invalid("$", "A value is not allowed.");
        }

        return FindFault(value, type) is var (path, problem) ? throw Invalid($"${path}", problem) : value!;
    }

    /// <summary>Returns why no input can be read as a type; <see langword="null"/> if there is no such reason.</summary>
    public string? WhyUnreadable(Type type)
    {
        try
        {
            var contract = Input.Options.GetTypeInfo(type);
            return contract is { Kind: JsonTypeInfoKind.Object, CreateObject: null, ConstructorAttributeProvider: null, PolymorphismOptions: null }
                ? "Give it one public constructor."
                : null;
        }
        catch (Exception failure) when (failure is InvalidOperationException or NotSupportedException)
        {
            return failure.Message;
        }
    }

    // Both parts can repeat a name that the page has sent.
    private static RoomException Invalid(string path, string problem) => RoomHub.Refusal(
        Wording.WithoutControls($"The input is invalid at {Wording.Shortened(path, 200)}. {Wording.Shortened(problem, 400)}"), "invalid-argument");

    private static IEnumerable? ItemsOf(object collection, JsonTypeInfoKind kind) =>
        kind == JsonTypeInfoKind.Dictionary ? (collection as IDictionary)?.Values : collection as IEnumerable;

    private static bool MustBeSent(JsonPropertyInfo property)
    {
        var isIgnored = property is { Get: null, Set: null };

        // The default of an ImmutableArray throws when it is read.
        var hasDefault = property.AssociatedParameter is { HasDefaultValue: true }
            && !(property.PropertyType.IsGenericType && property.PropertyType.GetGenericTypeDefinition() == typeof(ImmutableArray<>));
        return !isIgnored && !property.IsExtensionData && !property.IsSetNullable && !hasDefault;
    }

    // The serializer requires only members with a setter. That of a constructor's parameter is never called.
    private static void Require(JsonPropertyInfo property)
    {
        property.Set ??= static (_, _) => { };
        property.IsRequired = true;
    }

    private void AddDerivedTypes(JsonTypeInfo contract)
    {
        if (_derivedTypes.CanConvert(contract.Type) && _contracts.FindDerivedTypes(contract.Type) is { } derived)
        {
            derived.UnknownDerivedTypeHandling = JsonUnknownDerivedTypeHandling.FailSerialization;
            contract.PolymorphismOptions = derived;
        }
    }

    private void MakeStrict(JsonTypeInfo contract)
    {
        // A page cannot replace a concrete class by a derived one, which may mean more to the room.
        if (contract.Type.IsAbstract)
            AddDerivedTypes(contract);
        foreach (var property in contract.Properties.ToList())
        {
            // The serializer would skip the value of a member that it cannot set.
            if (property is { Set: null, AssociatedParameter: null })
                contract.Properties.Remove(property);
            else if (MustBeSent(property))
                Require(property);
        }
    }

    /// <summary>Finds what the serializer lets through: nulls in collections and generic types, NaN, and undefined values of enums.</summary>
    private (string Path, string Problem)? FindFault(object? value, AnnotatedType type) => value switch
    {
        null => type.IsNullable ? null : ("", "The value must not be null or missing."),
        double number => double.IsFinite(number) ? null : ("", "The number must be finite."),
        float number => FindFault((double)number, type),
        Enum => Enum.IsDefined(value.GetType(), value) || value.GetType().IsDefined(typeof(FlagsAttribute), inherit: false)
            ? null
            : ("", $"{value} is not a value of {value.GetType().Name}."),
        _ => FindFaultInParts(value, type),
    };

    private (string Path, string Problem)? FindFaultInParts(object value, AnnotatedType type)
    {
        // A setter can close a cycle.
        RuntimeHelpers.EnsureSufficientExecutionStack();
        var contract = Input.Options.GetTypeInfo(type.Underlying);
        if (contract.Kind == JsonTypeInfoKind.Object)
        {
            foreach (var (property, member, _) in Input.MembersOf(contract.PolymorphismOptions is null ? type : type.As(value.GetType())))
            {
                if (property is { Get: { } get, CustomConverter: null, IsExtensionData: false } && FindFault(get(value), member) is var (path, problem))
                    return ($".{property.Name}{path}", problem);
            }
        }
        else if (contract.ElementType is { } element && ItemsOf(value, contract.Kind) is { } items)
        {
            var itemType = type.ItemOf(element);
            foreach (var item in items)
            {
                if (FindFault(item, itemType) is var (path, problem))
                    return ($"[*]{path}", problem);
            }
        }

        return null;
    }
}
