using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Numerics;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ClusterActors.Rooms.Json;

/// <summary>Finds the types in whose values nothing can be changed in place.</summary>
internal static class DeepImmutable
{
    // Their fields do not show that they are immutable.
    private static readonly Type[] Simple = [typeof(string), typeof(Uri), typeof(BigInteger), typeof(JsonElement)];

    private static readonly Type[] Containers =
    [
        typeof(ImmutableList<>), typeof(ImmutableArray<>), typeof(ImmutableDictionary<,>), typeof(ImmutableHashSet<>),
        typeof(ImmutableSortedDictionary<,>), typeof(ImmutableSortedSet<>), typeof(ImmutableQueue<>), typeof(ImmutableStack<>),
        typeof(IImmutableList<>), typeof(IImmutableDictionary<,>), typeof(IImmutableSet<>), typeof(FrozenDictionary<,>), typeof(FrozenSet<>),
    ];

    /// <param name="type">The declared type.</param>
    /// <param name="stored">The options that store its values, which limit their derived types. Without them, only sealed classes count.</param>
    public static bool Is(Type type, JsonSerializerOptions? stored = null) => Is(type, stored, []);

    /// <summary>Lists the instance fields of a type, with those that it inherits.</summary>
    public static IEnumerable<FieldInfo> FieldsOf(Type? type) => type is null ? [] : type.GetFields(RoomContracts.Declared).Concat(FieldsOf(type.BaseType));

    private static bool Is(Type type, JsonSerializerOptions? stored, HashSet<Type> seen)
    {
        if (type.IsPrimitive || type.IsEnum || Simple.Contains(type) || !seen.Add(type))
            return true;
        if (type.IsGenericType && Containers.Contains(type.GetGenericTypeDefinition()))
            return type.GenericTypeArguments.All(item => Is(item, stored, seen));

        // A struct changes only through the field that holds it.
        return !type.HasElementType && ClassesOf(type, stored) is { } classes
            && classes.SelectMany(FieldsOf).All(field => (field.IsInitOnly || type.IsValueType) && Is(field.FieldType, stored, seen));
    }

    /// <summary>Returns the classes that a value of a type can have; <see langword="null"/> if they are not known.</summary>
    private static IEnumerable<Type>? ClassesOf(Type type, JsonSerializerOptions? stored)
    {
        if (type.IsSealed)
            return [type];
        try
        {
            // A value of any other class cannot be saved.
            return !RoomContracts.IsFramework(type) && stored?.GetTypeInfo(type) is { Kind: JsonTypeInfoKind.Object } contract
                ? (contract.PolymorphismOptions?.DerivedTypes ?? []).Select(derived => derived.DerivedType).Append(type)
                : null;
        }
        catch (Exception failure) when (failure is InvalidOperationException or NotSupportedException or ArgumentException)
        {
            // A private field can have a type that has no JSON contract.
            return null;
        }
    }
}
