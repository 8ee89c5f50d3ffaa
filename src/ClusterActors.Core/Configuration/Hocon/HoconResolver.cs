using System.Collections.Immutable;

namespace ClusterActors.Core.Configuration.Hocon;

/// <summary>
/// Resolves substitutions after all files and options are read. A substitution gets the last value of its name. A
/// self-reference gets the previous value, as in <c>a = ${a} [3]</c>.
/// </summary>
internal sealed class HoconResolver
{
    // Real chains of references are a few levels deep. The stack could hold a few thousand.
    private const int MaxDepth = 200;

    // Forty lines that each repeat the previous one twice would exhaust memory.
    private const int MaxExpansion = 1024 * 1024;

    private readonly HoconSection _root;
    private readonly Func<string, string?> _environment;

    // The resolved nodes, and for each node being resolved, the previous value of its name.
    private readonly Dictionary<HoconNode, HoconNode?> _found = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<HoconNode, HoconNode?> _resolving = new(ReferenceEqualityComparer.Instance);
    private int _depth;
    private int _expansion;

    private HoconResolver(HoconSection root, Func<string, string?> environment)
    {
        _root = root;
        _environment = environment;
    }

    /// <summary>Returns the configuration with all substitutions resolved.</summary>
    /// <param name="root">The whole configuration.</param>
    /// <param name="environment">Returns an environment variable, or <see langword="null"/>.</param>
    /// <exception cref="HoconSyntaxException">A substitution has no value, or values cannot be joined.</exception>
    public static HoconSection Resolve(HoconSection root, Func<string, string?> environment) =>
        new HoconResolver(root, environment).SettleMembers(root);

    /// <summary>Resolves a value recursively. Returns null if it consists only of undefined optional substitutions.</summary>
    private HoconNode? ResolveNode(HoconNode node)
    {
        Expand(1, node.Origin);
        if (node is HoconScalar or HoconNull)
            return node;
        Descend(node.Origin);
        var settled = Find(node) switch
        {
            HoconSection section => SettleMembers(section),
            HoconList { IsSettled: false } list => SettleItems(node, list),
            var value => value,
        };
        _depth--;
        return settled;
    }

    private HoconSection SettleMembers(HoconSection section)
    {
        ImmutableSortedDictionary<string, HoconNode>.Builder? changed = null;
        foreach (var (name, member) in section.Members)
        {
            var settled = ResolveNode(member);
            if (ReferenceEquals(settled, member))
                continue;
            changed ??= section.Members.ToBuilder();
            if (settled is null)
                changed.Remove(name);
            else
                changed[name] = settled;
        }

        return changed is null ? section : section with { Members = changed.ToImmutable() };
    }

    private HoconList SettleItems(HoconNode node, HoconList list)
    {
        _resolving[node] = (node as HoconOver)?.Below;
        var items = list.Items.Select(ResolveNode).OfType<HoconNode>().ToImmutableArray();
        _resolving.Remove(node);
        return list with { Items = items };
    }

    /// <summary>Resolves the top level of a value. Its members or elements may still contain substitutions.</summary>
    private HoconNode? Find(HoconNode node)
    {
        if (node is HoconScalar or HoconNull or HoconList or HoconSection)
            return node;
        if (_found.TryGetValue(node, out var found))
            return found;
        Descend(node.Origin);
        _resolving[node] = null;
        found = node switch
        {
            HoconReference reference => Refer(reference),
            HoconJoin join => Join(join),
            HoconAppend append => Append(null, [append.Item], append.Origin),
            HoconOver layers => Layer(layers),
            _ => throw new InvalidOperationException($"{node.GetType().Name} is not a value."),
        };
        _resolving.Remove(node);
        _depth--;
        _found[node] = found;
        return found;
    }

    private HoconNode? Refer(HoconReference reference)
    {
        var isCircular = false;
        foreach (var path in reference.Paths)
        {
            if (Find(path, ref isCircular) is { } found)
                return found is HoconSection ? found : found with { Origin = reference.Origin };
        }

        if (EnvironmentValue.Read(_environment(reference.Name) ?? "") is { Length: > 0 } value)
            return new HoconScalar(value, reference.Origin);
        if (reference.IsOptional)
            return null;
        var hint = reference.Name.StartsWith("akka.", StringComparison.Ordinal)
            ? ". A ${...} cannot refer to Akka.NET's defaults, and a dispatcher or mailbox inherits them without one"
            : "";
        throw new HoconSyntaxException(
            reference.Origin, isCircular ? $"{reference.Name} refers to itself" : $"{reference.Name} is neither configured nor an environment variable{hint}");
    }

    private HoconNode? Find(ImmutableArray<string> path, ref bool isCircular)
    {
        HoconNode? node = _root;
        foreach (var name in path)
        {
            if ((Find(node) as HoconSection)?.Members.GetValueOrDefault(name) is not { } member)
                return null;
            node = member;
            while (node is not null && _resolving.TryGetValue(node, out var before))
                node = before;
            if (node is null)
            {
                isCircular = true;
                return null;
            }
        }

        return Find(node);
    }

    private HoconNode? Layer(HoconOver layers)
    {
        var sections = new Stack<HoconSection>();
        var appended = new Stack<HoconNode>();
        HoconNode? value = null;
        HoconNode? rest = layers;
        while (rest is not null && value is null)
        {
            (var above, rest) = rest is HoconOver over ? (over.Above, over.Below) : (rest, null);
            _resolving[layers] = rest;
            if (above is HoconAppend append && sections.Count == 0)
                appended.Push(append.Item);
            else if (Find(above) is HoconSection section && appended.Count == 0)
                sections.Push(section);
            else
                value = Find(above);
        }

        if (appended.Count > 0)
            return Append(value, appended, layers.Origin);
        return sections.Count > 0 ? sections.Aggregate(Merge) : value;
    }

    private HoconList Append(HoconNode? present, IEnumerable<HoconNode> added, HoconOrigin origin)
    {
        ImmutableArray<HoconNode> items = present switch
        {
            null or HoconNull => [.. added],
            HoconList list => [.. list.Items, .. added],
            HoconScalar => [present, .. added],
            _ => throw new HoconSyntaxException(origin, "'+=' appends to a list, but the current value is a section"),
        };
        Expand(items.Length, origin);
        return new HoconList(items, origin);
    }

    private HoconNode? Join(HoconJoin join)
    {
        if (join.Pieces.All(piece => IsBlank(piece) || Find(piece) is null))
            return null;
        var pieces = join.Pieces.Select(Find).Where(piece => piece is not (null or HoconNull)).Cast<HoconNode>().ToList();

        // Whitespace between sections or lists is not significant.
        var values = pieces.Where(piece => !IsBlank(piece)).ToList();
        if (values.TrueForAll(value => value is HoconScalar))
            return Text(pieces, join.Origin);
        if (values.TrueForAll(value => value is HoconSection))
            return values.Cast<HoconSection>().Aggregate(Merge);
        if (!values.TrueForAll(value => value is HoconList))
            throw new HoconSyntaxException(join.Origin, "a list or a section cannot be joined with text");
        Expand(values.Sum(value => ((HoconList)value).Items.Length), join.Origin);
        return new HoconList([.. values.SelectMany(value => ((HoconList)value).Items)], join.Origin);
    }

    private static bool IsBlank(HoconNode piece) => piece is HoconScalar { Text: { Length: > 0 } text } && string.IsNullOrWhiteSpace(text);

    private HoconScalar Text(List<HoconNode> pieces, HoconOrigin origin)
    {
        Expand(pieces.Sum(piece => ((HoconScalar)piece).Text.Length), origin);
        return new HoconScalar(string.Concat(pieces.Select(piece => ((HoconScalar)piece).Text)), origin);
    }

    private HoconSection Merge(HoconSection below, HoconSection above)
    {
        Expand(above.Members.Count + CountLayers(above), above.Origin);
        return below.Under(above);
    }

    // A merge copies every layer of every member, at any depth. Only layers multiply, because a plain value replaces the earlier one.
    private static int CountLayers(HoconNode node) => node switch
    {
        HoconSection section => section.Members.Values.Sum(CountLayers),
        HoconOver layers => layers.Values.Sum(layer => 1 + CountLayers(layer)),
        _ => 0,
    };

    private void Descend(HoconOrigin origin)
    {
        if (++_depth > MaxDepth)
            throw new HoconSyntaxException(origin, $"substitutions nest more than {MaxDepth} levels deep; check for one that contains itself");
    }

    private void Expand(int amount, HoconOrigin origin)
    {
        _expansion += amount;
        if (_expansion > MaxExpansion)
            throw new HoconSyntaxException(
                origin, $"substitutions expand the configuration to more than {MaxExpansion} values and characters; check for one that repeats itself");
    }
}
