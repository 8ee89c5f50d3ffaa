using System.Runtime.CompilerServices;
using System.Text.Json;

namespace ClusterActors.Rooms.Json;

/// <summary>Reads what a room has written for its readers into the types that a state can have. The .NET client shares this file. Thread-safe.</summary>
internal sealed class ValueReader
{
    private static class Cache<T>
    {
        public static readonly ConditionalWeakTable<JsonSerializerOptions, ValueReader> Readers = [];
    }

    private readonly JsonSerializerOptions _withoutFields;

    /// <param name="chosen">The user's options.</param>
    /// <param name="contracts">Extends them.</param>
    public ValueReader(JsonSerializerOptions chosen, RoomContracts contracts)
    {
        Options = contracts.Extend(chosen);
        _withoutFields = new(Options) { IncludeFields = false };
    }

    /// <summary>The options that it tries first.</summary>
    public JsonSerializerOptions Options { get; }

    /// <summary>Returns the reader of a program without rooms.</summary>
    public static ValueReader Of<T>(JsonSerializerOptions chosen) => Cache<T>.Readers.GetValue(chosen, static options => new(options, ContractsOf(typeof(T))));

    /// <summary>Returns contracts that look for derived types in the assemblies of a type and of its type arguments.</summary>
    public static RoomContracts ContractsOf(Type type) => new([.. PartsOf(type).Where(part => !RoomContracts.IsFramework(part)).Select(part => part.Assembly)]);

    /// <exception cref="JsonException">The JSON does not fit the type.</exception>
    /// <exception cref="NotSupportedException">The type cannot be created, for example because it is abstract and the JSON names no other.</exception>
    public T Read<T>(ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(json, Options)!;
        }
        catch (InvalidOperationException)
        {
            // A field shares its name with a property, so the value was written without its fields.
            return JsonSerializer.Deserialize<T>(json, _withoutFields)!;
        }
    }

    private static IEnumerable<Type> PartsOf(Type type) =>
        (type.GetElementType() is { } item ? [item] : type.GenericTypeArguments).SelectMany(PartsOf).Append(type);
}
