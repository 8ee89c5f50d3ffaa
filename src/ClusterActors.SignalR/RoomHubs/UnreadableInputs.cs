using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Finds the parts of an input's type that no JSON can be read as. The serializer reports most of them only when a value arrives.</summary>
internal sealed class UnreadableInputs
{
    private readonly JsonSerializerOptions _options;
    private readonly HashSet<Type> _seen = [];

    private UnreadableInputs(JsonSerializerOptions options) => _options = options;

    /// <summary>Returns the first such part with its remedy; <see langword="null"/> if there is none.</summary>
    public static string? Describe(Type input, JsonSerializerOptions options) =>
        new UnreadableInputs(options).Find(input) is var (path, problem) ? $"{input.Name} cannot be read from JSON at ${path}. {problem}" : null;

    /// <summary>Whether the serializer has no way to create an object. Pages cannot send such a class, even if they can send its siblings.</summary>
    public static bool LacksConstructor(JsonTypeInfo contract) =>
        contract is { Kind: JsonTypeInfoKind.Object, CreateObject: null } && (contract.Type.IsAbstract || contract.ConstructorAttributeProvider is null);

    private static InputFault? FindUnboundParameter(JsonTypeInfo contract)
    {
        var parameters = contract is { CreateObject: null, ConstructorAttributeProvider: ConstructorInfo constructor } ? constructor.GetParameters() : [];
        return parameters.FirstOrDefault(each => contract.Properties.All(property => property.AssociatedParameter?.Position != each.Position)) is { } unbound
            ? new("", $"The constructor of {contract.Type.Name} has the parameter {unbound.Name} without a public member of the same name and type. Add one.")
            : null;
    }

    /// <summary>Reads the beginning of a value. That is enough for the serializer to tell that it does not support a type or a key.</summary>
    private static InputFault? Probe(JsonTypeInfo contract, string beginning)
    {
        try
        {
            JsonSerializer.Deserialize(beginning, contract);
            return null;
        }
        catch (Exception failure)
        {
            // The application's converter of keys can throw anything at this one.
            return failure is NotSupportedException ? new("", failure.Message.Split(" Path: ")[0]) : null;
        }
    }

    private InputFault? Find(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (!_seen.Add(type))
            return null;
        try
        {
            var contract = _options.GetTypeInfo(type);
            return contract.Kind switch
            {
                JsonTypeInfoKind.None => contract.Converter.GetType().Assembly == typeof(JsonSerializer).Assembly ? Probe(contract, "0") : null,

                // An option of F# has the kind of its value.
                JsonTypeInfoKind.Object when contract.ElementType is { } value => Find(value),
                JsonTypeInfoKind.Object => FindInObject(contract),
                JsonTypeInfoKind.Union => new("", $"{type.Name} is a union, whose cases would not be checked. Use a base class with derived records."),
                _ => Probe(contract, contract.KeyType is null ? "[]" : """{"0":""") ?? Find(contract.ElementType!)?.Under("[*]"),
            };
        }
        catch (Exception failure) when (failure is InvalidOperationException or NotSupportedException)
        {
            return new("", failure.Message);
        }
    }

    private InputFault? FindInObject(JsonTypeInfo contract)
    {
        var derived = contract.PolymorphismOptions?.DerivedTypes.Where(each => each.TypeDiscriminator is not null).Select(each => each.DerivedType)
            .Where(type => !LacksConstructor(_options.GetTypeInfo(type))).ToList() ?? [];
        var ofDerived = derived.Select(Find).FirstOrDefault(fault => fault is not null);
        if (LacksConstructor(contract))
            return derived is [] ? new("", $"{contract.Type.Name} cannot be created. Use a class or struct with one public constructor.") : ofDerived;
        return ofDerived ?? FindUnboundParameter(contract) ?? contract.Properties
            .Where(property => PageContracts.IsRead(property) && property is { CustomConverter: null, IsExtensionData: false })
            .Select(property => Find(property.PropertyType)?.Under($".{property.Name}"))
            .FirstOrDefault(fault => fault is not null);
    }
}
