using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace ClusterActors.Rooms.Json;

/// <summary>What a part is to its type. The names are part of the stored format.</summary>
internal enum PartKind
{
    /// <summary>A member that is written and read back.</summary>
    Member,

    /// <summary>A member that is declared, but ignored or never written.</summary>
    Unread,

    /// <summary>A member that is written, and has no setter.</summary>
    Computed,

    Derived,

    /// <summary>A case of a union.</summary>
    Case,

    /// <summary>The keys of a dictionary.</summary>
    Key,

    /// <summary>The items of a collection, the values of a dictionary, or the value of a nullable struct.</summary>
    Item,

    /// <summary>A member of an enum that is written as its name.</summary>
    Name,

    /// <summary>A member of an enum that is written as its number.</summary>
    Number,

    /// <summary>A table of a room class.</summary>
    Table,
}

/// <summary>Something that the JSON of a type can contain.</summary>
/// <param name="Kind">What it is.</param>
/// <param name="Name">Its name in JSON; empty for keys and items.</param>
/// <param name="Type">The type of its value; <see langword="null"/> if that is not written, or has a converter of its own.</param>
/// <param name="Source">The name in the code, if the naming policy derives <paramref name="Name"/> from it.</param>
internal readonly record struct TypePart(PartKind Kind, string Name, Type? Type, string? Source = null);

/// <summary>Describes a type as the serializer sees it. <see cref="JsonParts"/> does the same for a value.</summary>
internal static class TypeModel
{
    /// <summary>The name of a member that takes all unknown ones.</summary>
    public const string AnyName = "*";

    /// <summary>Lists the direct parts of a type, apart from the members of an enum.</summary>
    public static IEnumerable<TypePart> PartsOf(JsonTypeInfo contract)
    {
        foreach (var property in contract.Properties)
            yield return PartOf(property);
        foreach (var derived in contract.PolymorphismOptions?.DerivedTypes ?? [])
            yield return new(PartKind.Derived, derived.TypeDiscriminator?.ToString() ?? "", derived.DerivedType);
        foreach (var each in contract.UnionCases)
            yield return new(PartKind.Case, UnionCases.NameOf(contract, each.CaseType), each.CaseType);
        if (contract.KeyType is { } key)
            yield return new(PartKind.Key, "", key);
        if ((contract.ElementType ?? Nullable.GetUnderlyingType(contract.Type)) is { } item)
            yield return new(PartKind.Item, "", item);
    }

    /// <summary>Lists a contract and those of its parts at any depth, each once.</summary>
    public static IEnumerable<JsonTypeInfo> ContractsIn(JsonTypeInfo root)
    {
        HashSet<Type> seen = [root.Type];
        Queue<JsonTypeInfo> waiting = new([root]);
        while (waiting.TryDequeue(out var contract))
        {
            yield return contract;
            foreach (var type in PartsOf(contract).Select(part => part.Type).OfType<Type>().Where(seen.Add))
                waiting.Enqueue(root.Options.GetTypeInfo(type));
        }
    }

    private static TypePart PartOf(JsonPropertyInfo property)
    {
        var member = property.AttributeProvider as MemberInfo;
        var kind = property.Get is null || (member is not null && RoomContracts.IsIgnored(member)) ? PartKind.Unread
            : property is { Set: null, AssociatedParameter: null } ? PartKind.Computed
            : PartKind.Member;
        var followsPolicy = member is not null && property.Name == (property.Options.PropertyNamingPolicy?.ConvertName(member.Name) ?? member.Name);
        return new(
            kind,
            property.IsExtensionData ? AnyName : property.Name,
            property is { Get: not null, CustomConverter: null } ? property.PropertyType : null,
            followsPolicy ? member!.Name : null);
    }
}
