using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Numerics;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Core.Telemetry;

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
    public static bool Is(Type type, JsonSerializerOptions? stored = null) => new Search(stored, isRow: false).Find(type) is null;

    /// <summary>Returns the first part of a row that can change; <see langword="null"/> if there is none.</summary>
    /// <remarks>A mutable row is refused, while a mutable state is only slower. This search therefore also looks into unions and converted classes.</remarks>
    public static MutablePart? FindInRow(Type row, JsonSerializerOptions stored) => new Search(stored, isRow: true).Find(row);

    /// <summary>Lists the instance fields of a type, with those that it inherits.</summary>
    public static IEnumerable<FieldInfo> FieldsOf(Type? type) => type is null ? [] : type.GetFields(RoomContracts.Declared).Concat(FieldsOf(type.BaseType));

    private sealed class Search(JsonSerializerOptions? stored, bool isRow)
    {
        private readonly HashSet<Type> _seen = [];

        public MutablePart? Find(Type type)
        {
            if (type.IsPrimitive || type.IsEnum || Simple.Contains(type) || !_seen.Add(type))
                return null;
            if (type.IsGenericType && Containers.Contains(type.GetGenericTypeDefinition()))
                return First(type.GenericTypeArguments.Select(Find));
            if (type.HasElementType || ClassesOf(type) is not { } classes)
                return new(Member: null, type);
            return First(classes.SelectMany(FieldsOf).Select(field => Find(type, field)));
        }

        private static MutablePart? First(IEnumerable<MutablePart?> parts) => parts.OfType<MutablePart>().FirstOrDefault();

        private static string NameOf(FieldInfo field) => $"{TypeNames.Of(field.DeclaringType!)}.{ValueComparer.NameOf(field)}";

        private MutablePart? Find(Type owner, FieldInfo field)
        {
            // A struct changes only through the field that holds it.
            var part = !field.IsInitOnly && !owner.IsValueType ? new(Member: null, Type: null) : First(TypesIn(field).Select(Find));
            return part is not { Member: null } ? part
                : !RoomContracts.IsFramework(field.DeclaringType!) ? part with { Member = NameOf(field) }
                : owner.GenericTypeArguments.Contains(field.FieldType) && part.Type is not null ? part
                : new(Member: null, owner);
        }

        private IEnumerable<Type> TypesIn(FieldInfo field) =>
            isRow && field.FieldType == typeof(object) && ContractOf(field.DeclaringType!) is { Kind: JsonTypeInfoKind.Union } union
                ? union.UnionCases.Select(each => each.CaseType)
                : [field.FieldType];

        /// <summary>Returns the classes that a value of a type can have; <see langword="null"/> if they are not known.</summary>
        private IEnumerable<Type>? ClassesOf(Type type) =>
            type.IsSealed ? [type]
            : RoomContracts.IsFramework(type) ? null

            // A value of any other class cannot be saved.
            : ContractOf(type) is { Kind: JsonTypeInfoKind.Object } contract
                ? (contract.PolymorphismOptions?.DerivedTypes ?? []).Select(derived => derived.DerivedType).Append(type)
            : isRow ? RoomContracts.TypesOf(type.Assembly).Where(type.IsAssignableFrom).Append(type)
            : null;

        private JsonTypeInfo? ContractOf(Type type)
        {
            try
            {
                return stored?.GetTypeInfo(type);
            }
            catch (Exception failure) when (failure is InvalidOperationException or NotSupportedException or ArgumentException)
            {
                // A private field can have a type that has no JSON contract.
                return null;
            }
        }
    }
}
