using System.Collections.Immutable;

namespace ClusterActors.Core.Configuration.Hocon;

/// <summary>A configuration value with its source location.</summary>
/// <remarks>
/// Parser output can contain <see cref="HoconReference"/>, <see cref="HoconJoin"/>, <see cref="HoconAppend"/> and
/// <see cref="HoconOver"/> nodes. <see cref="HoconResolver"/> replaces them after all files and options are read.
/// </remarks>
internal abstract record HoconNode(HoconOrigin Origin)
{
    /// <summary>The value as shown in error messages.</summary>
    public abstract string Display { get; }

    /// <summary>
    /// Assigns <paramref name="above"/> after <paramref name="below"/>. Sections are merged, and other values replace the
    /// earlier one. A value with substitutions keeps the earlier one, because it may refer to it or be undefined.
    /// </summary>
    public static HoconNode Over(HoconNode? below, HoconNode above) => (below, above) switch
    {
        (null, _) => above,
        (_, HoconOver layers) => layers.Values.Reverse().Aggregate(below, Over),
        (HoconSection lower, HoconSection upper) => lower.Under(upper),
        (HoconOver { Above: HoconSection lower } layers, HoconSection upper) => layers with { Above = lower.Under(upper) },
        (_, HoconScalar or HoconNull or HoconList { IsSettled: true }) => above,
        _ => new HoconOver(above, below),
    };
}

/// <summary>The literal <c>null</c>. It means no value, so the default applies.</summary>
internal sealed record HoconNull(HoconOrigin Origin) : HoconNode(Origin)
{
    public override string Display => "null";
}

/// <summary>A substitution, <c>${name}</c> or <c>${?name}</c>.</summary>
/// <param name="Name">The name as written. Also used to look up an environment variable.</param>
/// <param name="Paths">The absolute paths to try: first within the included file, then from the root.</param>
/// <param name="IsOptional">Whether the value may be undefined.</param>
/// <param name="Origin">The source location.</param>
internal sealed record HoconReference(string Name, ImmutableArray<ImmutableArray<string>> Paths, bool IsOptional, HoconOrigin Origin) : HoconNode(Origin)
{
    public override string Display => IsOptional ? $"${{?{Name}}}" : $"${{{Name}}}";
}

/// <summary>
/// A concatenation of at least two pieces, including the whitespace between them. Strings and lists are joined, and sections
/// are merged.
/// </summary>
internal sealed record HoconJoin(ImmutableArray<HoconNode> Pieces, HoconOrigin Origin) : HoconNode(Origin)
{
    public override string Display => string.Concat(Pieces.Select(piece => piece.Display));
}

/// <summary>An element that <c>+=</c> appends to a list.</summary>
internal sealed record HoconAppend(HoconNode Item, HoconOrigin Origin) : HoconNode(Origin)
{
    public override string Display => Item.Display;
}

/// <summary>A value together with the previous value of the same name.</summary>
/// <param name="Above">The later value. Never a <see cref="HoconOver"/>.</param>
/// <param name="Below">The earlier value.</param>
internal sealed record HoconOver(HoconNode Above, HoconNode Below) : HoconNode(Above.Origin)
{
    public override string Display => Above.Display;

    /// <summary>The values of the name, the latest first.</summary>
    public IEnumerable<HoconNode> Values
    {
        get
        {
            HoconNode rest = this;
            for (; rest is HoconOver layers; rest = layers.Below)
                yield return layers.Above;
            yield return rest;
        }
    }
}

/// <summary>A list in square brackets.</summary>
internal sealed record HoconList(ImmutableArray<HoconNode> Items, HoconOrigin Origin) : HoconNode(Origin)
{
    public override string Display => $"[{string.Join(", ", Items.Select(item => item.Display))}]";

    /// <summary>Whether the list is independent of the rest of the configuration.</summary>
    public bool IsSettled => Items.All(item => item is HoconScalar or HoconNull or HoconList { IsSettled: true });
}

/// <summary>A string, number, duration, size or boolean, without quotes. The setting that reads it determines the type.</summary>
internal sealed record HoconScalar(string Text, HoconOrigin Origin) : HoconNode(Origin)
{
    public override string Display => Text.Length == 0 ? "\"\"" : Text;
}

/// <summary>An immutable section in braces. Member names are case-sensitive. The origin is its first occurrence.</summary>
internal sealed record HoconSection(ImmutableSortedDictionary<string, HoconNode> Members, HoconOrigin Origin)
    : HoconNode(Origin)
{
    public override string Display => "{ ... }";

    // Each assignment compares the new value with the old one. The equality of records would descend through all their layers.
    public static HoconSection Empty(HoconOrigin origin) =>
        new(ImmutableSortedDictionary.Create<string, HoconNode>(StringComparer.Ordinal, ReferenceEqualityComparer.Instance), origin);

    /// <summary>Builds a section from its values.</summary>
    public static HoconSection Of(IEnumerable<HoconLeaf> leaves) =>
        leaves.Aggregate(Empty(new HoconOrigin("configuration", 0)), (section, leaf) => section.With(leaf.Path, leaf.Value));

    /// <summary>Lists the values at any depth that are no sections.</summary>
    public IEnumerable<HoconLeaf> Leaves() => Members.SelectMany(member => member.Value is HoconSection below
        ? below.Leaves().Select(leaf => leaf with { Path = [member.Key, .. leaf.Path] })
        : [new HoconLeaf([member.Key], member.Value)]);

    /// <summary>Returns the value of a key whose names have no dots, or <see langword="null"/> if there is none.</summary>
    public HoconNode? Find(string key) => Find(key.Split('.'));

    /// <summary>Removes the value of a key whose names have no dots.</summary>
    public HoconSection Without(string key) => Without(key.Split('.'));

    /// <summary>Removes the value at a path.</summary>
    public HoconSection Without(ReadOnlySpan<string> path) => path.Length == 1 ? this with { Members = Members.Remove(path[0]) }
        : Members.GetValueOrDefault(path[0]) is HoconSection below ? this with { Members = Members.SetItem(path[0], below.Without(path[1..])) }
        : this;

    /// <summary>Returns the value at a path, or <see langword="null"/> if there is none.</summary>
    public HoconNode? Find(ReadOnlySpan<string> path)
    {
        HoconNode? node = this;
        foreach (var name in path)
        {
            node = (node as HoconSection)?.Members.GetValueOrDefault(name);
        }

        return node;
    }

    /// <summary>
    /// Assigns <paramref name="value"/> at <paramref name="path"/> by the rules of <see cref="HoconNode.Over"/>.
    /// </summary>
    public HoconSection With(ReadOnlySpan<string> path, HoconNode value)
    {
        var present = Members.GetValueOrDefault(path[0]);
        if (path.Length > 1 && present is HoconSection below)
        {
            value = below.With(path[1..], value);
        }
        else if (path.Length > 1)
        {
            value = Over(present, Empty(value.Origin).With(path[1..], value));
        }
        else
        {
            value = Over(present, value);
        }

        return this with { Members = Members.SetItem(path[0], value) };
    }

    /// <summary>Merges two sections. On a conflict, <paramref name="above"/> wins.</summary>
    public HoconSection Under(HoconSection above)
    {
        var merged = this;
        foreach (var (name, value) in above.Members)
        {
            merged = merged.With([name], value);
        }

        return merged;
    }
}

/// <summary>A value that is no section, with the names that lead to it.</summary>
internal sealed record HoconLeaf(string[] Path, HoconNode Value)
{
    public string Key => string.Join('.', Path);

    /// <summary>Whether this is a key or is below it.</summary>
    public bool IsIn(string key) => Path.AsSpan().StartsWith(key.Split('.'));
}

/// <summary>The source location of a value, for error messages.</summary>
/// <param name="Source">The file as the operator named it, or <c>--set key=value</c>.</param>
/// <param name="Line">The one-based line; 0 if the source has no lines.</param>
internal readonly record struct HoconOrigin(string Source, int Line)
{
    public override string ToString() => Line > 0 ? $"{Source} line {Line}" : Source;
}
