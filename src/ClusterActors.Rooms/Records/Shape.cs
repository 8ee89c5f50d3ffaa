using System.Globalization;
using System.Reflection;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Records;

/// <summary>A <see cref="TypePart"/> or a member of an enum, as it is stored.</summary>
/// <param name="Kind">What it is.</param>
/// <param name="Name">Its name in JSON.</param>
/// <param name="Source">The name in the code, if <paramref name="Name"/> is derived from it.</param>
/// <param name="Type">The index of its type in <see cref="Shape.Types"/>; <see langword="null"/> for a simple value, and for what a converter writes.</param>
/// <param name="Number">The value of a member of an enum.</param>
internal sealed record ShapePart(PartKind Kind, string Name, string? Source = null, int? Type = null, string? Number = null);

/// <summary>Something that stored JSON can have, and that a new shape would not read as it was meant.</summary>
/// <param name="Path">Where it is, such as <c>Risks.Allergies</c>.</param>
/// <param name="Part">The part of the earlier shape.</param>
/// <param name="IsHarmlessIfUnused">Whether it is a table or the name of an enum's member that has gone, without a new one that may have replaced it.</param>
internal sealed record Lack(string Path, ShapePart Part, bool IsHarmlessIfUnused = false)
{
    /// <summary>The new member that may have replaced one which is now computed.</summary>
    public ShapePart? Successor { get; init; }

    /// <summary>Continues a sentence about the type, and adds the remedies.</summary>
    public string Problem => Part.Kind switch
    {
        PartKind.Member when Successor is { } next => $"now computes the member {Path}, and has the new member {next.Source ?? next.Name}, which would get "
            + $"its default. Give the computed one [JsonIgnore]. If this is a rename, also give the new one [JsonPropertyName(\"{Part.Name}\")].",
        PartKind.Member => $"lacks the member {Path}. If you have renamed it, keep the stored name with [JsonPropertyName(\"{Part.Name}\")]. "
            + "If you have removed it, declare it with [JsonIgnore].",
        PartKind.Derived => $"lacks the derived type {Path}. Put it back, or keep its name with [JsonDerivedType(typeof(NewName), \"{Part.Name}\")].",
        PartKind.Case => $"lacks the union case {Path}. Put it back, or keep its name with [RoomCase(\"{Part.Name}\")].",
        PartKind.Name => $"lacks the enum member {Path}. Put it back, or keep its name with [JsonStringEnumMemberName(\"{Part.Name}\")].",
        PartKind.Number => $"lacks the enum member {Path} with the number {Part.Number}. Give it that number.",
        PartKind.Table => $"lacks the table {Path}. If you have renamed it, keep the stored name with [RoomTable(\"{Part.Name}\")]. "
            + "To remove it, first Clear it in all rooms.",
        _ => $"lacks the collection {Path}. Put it back.",
    };
}

/// <summary>The members, cases and enum names that the JSON of a type can have. It has no names of classes, unless the JSON has them too.</summary>
/// <param name="Version">The version of a state or of migrated rows, and otherwise 1.</param>
/// <param name="IgnoresCase">Whether the names of members are read in any case.</param>
/// <param name="Types">The parts of the type, and then those of the types inside it.</param>
internal sealed record Shape(int Version, bool IgnoresCase, ShapePart[][] Types)
{
    /// <summary>A shape that requires nothing of a later one.</summary>
    public static Shape Unknown { get; } = new(RoomClass.FirstStateVersion, IgnoresCase: false, []);

    /// <summary>Equal for equal shapes.</summary>
    [JsonIgnore]
    public string Id => field ??= HashOf($"{Version} {IgnoresCase} {string.Join('\n', Types.Select(parts => string.Join<ShapePart>(' ', parts)))}");

    /// <summary>The <see cref="Loose"/> names of all members, at any depth.</summary>
    [JsonIgnore]
    public HashSet<string> Names => field ??= Types.SelectMany(parts => parts)
        .Where(part => part.Kind is PartKind.Member or PartKind.Table || !IsRead(part.Kind))
        .SelectMany(part => new[] { Loose(part.Name), Loose(part.Source ?? part.Name) })
        .ToHashSet();

    public static Shape Of(JsonTypeInfo root, int version = RoomClass.FirstStateVersion)
    {
        List<ShapePart[]> types = [];
        Dictionary<Type, int> indexes = [];
        Add(root.Type);
        return new(version, root.Options.PropertyNameCaseInsensitive, [.. types]);

        int? Add(Type? type)
        {
            if (type is null || JsonParts.ContractOf(type, root) is not { } contract || contract is { Kind: JsonTypeInfoKind.None, Type.IsEnum: false })
                return null;
            if (indexes.TryGetValue(contract.Type, out var known))
                return known;
            var index = indexes[contract.Type] = types.Count;
            types.Add([]);

            ShapePart[] parts = [.. contract.Type.IsEnum ? NamesOf(contract) : PartsOf(contract)];
            types[index] = parts;
            return index;
        }

        // An abstract class has no objects of its own, so its members can move to the derived classes.
        IEnumerable<ShapePart> PartsOf(JsonTypeInfo contract) => TypeModel.PartsOf(contract)
            .Where(part => part.Kind == PartKind.Derived || contract is not { Type.IsAbstract: true, PolymorphismOptions: not null })
            .OrderBy(part => $"{part.Kind} {part.Name}", StringComparer.Ordinal)
            .Select(part => new ShapePart(part.Kind, part.Name, part.Source, IsRead(part.Kind) ? Add(part.Type) : null));
    }

    /// <summary>Returns the shape whose parts are the tables of a room class.</summary>
    public static Shape OfTables(IEnumerable<TableField> tables) =>
        new(RoomClass.FirstStateVersion, IgnoresCase: false, [[.. tables.Select(table => new ShapePart(PartKind.Table, table.Name))]]);

    /// <summary>Returns a name in a form that is the same under all naming policies of .NET.</summary>
    public static string Loose(string name) => string.Concat(name.Where(letter => letter is not ('_' or '-')).Select(char.ToLowerInvariant));

    /// <summary>Returns twelve hexadecimal digits.</summary>
    public static string HashOf(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 6);

    /// <summary>Returns the unknown members of a value as lacks, one for each name. A member that is null has no value to lose.</summary>
    public static Lack[] LacksIn(IEnumerable<(string Path, JsonNode? Value)> unknown) =>
    [
        .. unknown.Where(member => member.Value?.Parent is JsonObject)
            .Select(member => new Lack(member.Path, new(PartKind.Member, member.Value!.GetPropertyName())))
            .Where(lack => !lack.Part.Name.StartsWith('$'))
            .DistinctBy(lack => lack.Part.Name),
    ];

    /// <summary>Lists what an earlier shape has and this one lacks. A higher version has a migration, which declares any change.</summary>
    public IEnumerable<Lack> LacksOf(Shape earlier) =>
        earlier.Version != Version || earlier.Types is [] || Types is [] ? [] : Compare(earlier, before: 0, now: 0, path: "", []);

    /// <summary>Lists the members of an earlier shape that have no member of the same name in JSON here, whatever the versions are.</summary>
    public IEnumerable<Lack> NamesLostFrom(Shape earlier) =>
        new Shape(earlier.Version, IgnoresCase, [.. Types.Select(parts => Array.ConvertAll(parts, part => part with { Source = null }))]).LacksOf(earlier)
            .Where(lack => lack is { Part.Kind: PartKind.Member, Successor: null });

    private static bool IsRead(PartKind kind) => kind is not (PartKind.Unread or PartKind.Computed);

    private static IEnumerable<ShapePart> NamesOf(JsonTypeInfo contract) => contract.Type.GetFields(BindingFlags.Public | BindingFlags.Static)
        .OrderBy(member => member.Name, StringComparer.Ordinal)
        .Select(member => PartOf(member, contract));

    private static ShapePart PartOf(FieldInfo member, JsonTypeInfo contract)
    {
        var declared = member.GetCustomAttribute<JsonStringEnumMemberNameAttribute>()?.Name;
        var number = Convert.ToString(member.GetRawConstantValue(), CultureInfo.InvariantCulture);
        var part = new ShapePart(PartKind.Name, declared ?? member.Name, declared is null ? member.Name : null, Number: number);
        try
        {
            var written = JsonSerializer.SerializeToElement(member.GetValue(null), contract);
            return written.ToString() == number ? part with { Kind = PartKind.Number }
                : written.ValueKind == JsonValueKind.String ? part with { Name = written.ToString() }
                : part;
        }
        catch (Exception failure) when (!OutOfMemory.HasCaused(failure))
        {
            // A converter can throw anything. The value cannot be stored then.
            return part;
        }
    }

    // The name in the code decides too, because a reader finds the names of another naming policy.
    private static bool HasName(ShapePart part, ShapePart old, bool ignoresCase) =>
        part.Name.Equals(old.Name, ignoresCase ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal)
        || (part.Source is not null && part.Source == old.Source);

    private List<Lack> Compare(Shape earlier, int before, int now, string path, HashSet<(int Before, int Now)> seen)
    {
        List<Lack> lacks = [];
        var (oldParts, newParts) = (earlier.Types[before], Types[now]);
        if (!seen.Add((before, now)) || (!Array.Exists(oldParts, part => part.Kind == PartKind.Case) && Array.Exists(newParts, IsCaseThatReadsAll)))
            return lacks;
        var added = newParts.Where(part => !oldParts.Any(old => IsSame(old, part))).ToList();
        foreach (var old in oldParts.Where(part => IsRead(part.Kind)))
        {
            var place = old.Kind is PartKind.Key or PartKind.Item ? $"{path}[]" : $"{path}.{old.Source ?? old.Name}".TrimStart('.');
            var same = Array.Find(newParts, part => IsSame(old, part));

            // A number keeps its meaning under another name, and loses it when its name has another number.
            var isKept = old.Kind != PartKind.Number ? same is not null
                : same is not null ? same.Number == old.Number
                : added.Exists(part => part.Number == old.Number);
            if (!isKept)
                lacks.Add(new(place, old, IsHarmlessIfUnused: old.Kind is PartKind.Name or PartKind.Table && added.Count == 0));
            else if (same?.Kind == PartKind.Computed && Array.Find(newParts, IsNeverStored) is { } successor)
                lacks.Add(new(place, old) { Successor = successor });
            else if (old.Type is { } oldType && same?.Type is { } newType)
                lacks.AddRange(Compare(earlier, oldType, newType, place, seen));
        }

        return lacks;

        bool IsNeverStored(ShapePart part) => part.Kind == PartKind.Member && !oldParts.Any(old => old.Kind != PartKind.Unread && IsSame(old, part));

        bool IsCaseThatReadsAll(ShapePart part) =>
            part is { Kind: PartKind.Case, Type: { } type } && Compare(earlier, before, type, path, [.. seen]).Count == 0;
    }

    private bool IsSame(ShapePart old, ShapePart part) => (old.Kind, part.Kind) switch
    {
        (PartKind.Member or PartKind.Unread or PartKind.Computed, PartKind.Member or PartKind.Unread or PartKind.Computed) =>
            HasName(part, old, IgnoresCase),
        (PartKind.Name or PartKind.Number, PartKind.Name or PartKind.Number) => HasName(part, old, ignoresCase: true),
        _ => old.Kind == part.Kind && old.Name == part.Name,
    };
}
