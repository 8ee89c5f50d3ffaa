using System.Buffers.Binary;
using System.Collections;
using System.Collections.Concurrent;
using System.Numerics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Json;

/// <summary>Hashes a value by its fields and items, and not by what the application's converters write for it.</summary>
/// <remarks>
/// All workers must agree on the hash, so it must never change. Like the fingerprint of a call, it ignores members that are null,
/// and the order of members and of the items of sets and dictionaries.
/// </remarks>
/// <param name="hasFullNames">Whether it tells types of the same name apart, such as <c>Stock.Added</c> and <c>Credit.Added</c>.</param>
internal sealed class ValueHash(bool hasFullNames)
{
    // A value that exceeds these refers to more than data, for example to a service.
    private const int MaxDepth = 128;
    private const int MaxParts = 500_000;

    private static readonly JsonSerializerOptions Simple = new(JsonSerializerOptions.Default)
    {
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
    };

    private static readonly ConcurrentDictionary<Type, FieldInfo[]> Fields = new();

    private readonly HashSet<object> _path = new(ReferenceEqualityComparer.Instance);
    private int _parts;

    /// <summary>Whether the application's code decides the JSON of a type, so that equal values may have different JSON.</summary>
    public static bool IsNeededFor(JsonTypeInfo contract) => TypeModel.ContractsIn(contract)
        .Any(part => IsOwn(part.Converter.GetType()) || part.Properties.Any(property => property.Get is not null && IsComputed(property)));

    /// <returns><see langword="null"/> if the value hides some of its data, as behind a delegate or a pointer, or is too large.</returns>
    public static UInt128? Of(object? value, bool hasFullNames = false)
    {
        try
        {
            return new ValueHash(hasFullNames).HashOf(value, name: "");
        }
        catch (Exception failure) when (failure is NotSupportedException or InvalidOperationException or ArgumentException or JsonException)
        {
            // A private field can have a type that has no JSON contract, or a collection that cannot be enumerated.
            return null;
        }
    }

    // The converter of a nullable member hides inside one of .NET. A modifier of the contract can replace the getter.
    private static bool IsComputed(JsonPropertyInfo property) =>
        (property.CustomConverter is { } converter && (IsOwn(converter.GetType()) || Nullable.GetUnderlyingType(property.PropertyType) is not null))
        || IsOwn(property.Get!.Method.DeclaringType)
        || (property.AttributeProvider is PropertyInfo { GetMethod: { } getter } && IsOwn(getter.DeclaringType)
            && !getter.IsDefined(typeof(CompilerGeneratedAttribute)));

    private static bool IsOwn(Type? type) => type is not null && !RoomContracts.IsFramework(type);

    private static bool IsSimple(Type type) =>
        type.IsEnum || (RoomContracts.IsFramework(type) && !type.IsGenericType && Simple.GetTypeInfo(type).Kind == JsonTypeInfoKind.None);

    private static FieldInfo[] FieldsOf(Type type) => Fields.GetOrAdd(type, static type =>
    {
        // The items of a collection of .NET stand for its fields.
        List<FieldInfo> fields = [];
        for (var owner = type; owner is not null && !IsCollection(owner); owner = owner.BaseType)
            fields.AddRange(owner.GetFields(RoomContracts.Declared));
        return [.. fields];
    });

    private static IEnumerable<(string Name, object? Value)> ValuesOf(object value)
    {
        if (value is not BigInteger number)
            return FieldsOf(value.GetType()).Select(field => (field.Name, field.GetValue(value)));

        // Stored hashes have the fields of .NET 10. Those of .NET 11 depend on the processor.
        var magnitude = BigInteger.Abs(number);
        if (magnitude <= int.MaxValue)
            return [("_sign", (int)number)];
        var words = new uint[(magnitude.GetBitLength() + 31) / 32];
        var bytes = magnitude.ToByteArray(isUnsigned: true);
        Buffer.BlockCopy(bytes, 0, words, 0, bytes.Length);
        return [("_sign", number.Sign), ("_bits", words)];
    }

    private static bool IsCollection(Type type) => RoomContracts.IsFramework(type) && type.IsAssignableTo(typeof(IEnumerable));

    private static bool HasItems(Type? type) => type is not null && (IsCollection(type) || HasItems(type.BaseType));

    private static UInt128 End(BinaryScratch scratch)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(scratch.Written, hash);
        return BinaryPrimitives.ReadUInt128LittleEndian(hash);
    }

    private UInt128 HashOf(object? value, string name)
    {
        using var scratch = BinaryScratch.Rent();
        scratch.Writer.Write(name);
        Write(scratch.Writer, value);
        return End(scratch);
    }

    private void Write(BinaryWriter writer, object? value)
    {
        if (++_parts > MaxParts || _path.Count > MaxDepth || value is Delegate or Pointer or nint or nuint)
            throw new NotSupportedException();
        writer.Write(value is null);
        if (value is null)
            return;
        var type = value.GetType();
        if (value is string or byte[] or JsonNode || (value is not IEnumerable && IsSimple(type)))
            writer.WriteBlock(JsonSerializer.SerializeToUtf8Bytes(value is Enum named ? named.ToString() : value, Simple));
        else
            WriteParts(writer, value, type);
    }

    private void WriteParts(BinaryWriter writer, object value, Type type)
    {
        // The class of a call can be renamed. A reference back to an outer object adds nothing.
        writer.Write(_path.Count == 0 || RoomContracts.IsFramework(type) ? "" : hasFullNames ? $"{type}" : type.Name);
        if (!_path.Add(value))
            return;
        WriteUnordered(writer, [.. from field in ValuesOf(value) where field.Value is not null select HashOf(field.Value, field.Name)]);
        var items = HasItems(type) ? ((IEnumerable)value).Cast<object?>() : [];
        if (value is IDictionary || RoomContracts.ComparerOf(type) is not null)
        {
            WriteUnordered(writer, [.. items.Select(item => HashOf(item, name: ""))]);
        }
        else
        {
            List<object?> ordered = [.. items];
            writer.Write(ordered.Count);
            ordered.ForEach(item => Write(writer, item));
        }

        _path.Remove(value);

        static void WriteUnordered(BinaryWriter writer, List<UInt128> hashes)
        {
            hashes.Sort();
            writer.Write(hashes.Count);
            hashes.ForEach(writer.WriteUInt128);
        }
    }
}
