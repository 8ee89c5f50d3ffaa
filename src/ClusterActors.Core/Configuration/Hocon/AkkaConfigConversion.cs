using System.Collections.Immutable;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace ClusterActors.Core.Configuration.Hocon;

/// <summary>Converts between Akka's configuration, which has no source locations, and <see cref="HoconSection"/>.</summary>
internal static class AkkaConfigConversion
{
    // Akka resolves some substitutions to a value that contains itself.
    private const int MaxDepth = 64;

    /// <summary>Converts an Akka configuration. <paramref name="source"/> becomes the origin of every value.</summary>
    /// <exception cref="HoconSyntaxException">A value contains itself through a substitution.</exception>
    public static HoconSection ToSection(Config config, string source)
    {
        var origin = new HoconOrigin(source, 0);
        return config.IsEmpty ? HoconSection.Empty(origin) : ToSection(config.Root.GetObject(), origin, depth: 0);
    }

    public static Config ToConfig(HoconSection section) => new(new HoconRoot(ToValue(section)));

    /// <summary>Returns the value at a path, or <see langword="null"/> if there is none.</summary>
    public static HoconValue? Find(Config config, IEnumerable<string> path) =>
        config.IsEmpty ? null : path.Aggregate((HoconValue?)config.Root, (value, name) => value?.GetChildObject(name));

    /// <summary>Returns the value at a path, unless there is none or it is a section.</summary>
    public static HoconLeaf? LeafAt(Config config, string[] path, HoconOrigin origin) =>
        Find(config, path) is { } value && !value.IsObject() ? new HoconLeaf(path, ToNode(value, origin, depth: 0)) : null;

    /// <summary>Lists the values that are no sections. It does not follow a section into itself.</summary>
    public static IEnumerable<HoconLeaf> Leaves(Config config, HoconOrigin origin)
    {
        return config.IsEmpty ? [] : Walk([], config.Root, []);

        IEnumerable<HoconLeaf> Walk(string[] path, HoconValue value, HoconValue[] outer) =>
            !value.IsObject() ? [new HoconLeaf(path, ToNode(value, origin, depth: 0))]
            : outer.Contains(value, ReferenceEqualityComparer.Instance) || path.Length > MaxDepth ? []
            : value.GetObject().Items.SelectMany(item => Walk([.. path, item.Key], item.Value, [.. outer, value]));
    }

    /// <summary>Whether a value is a list. <c>IsArray</c> on the value itself returns false for an empty one.</summary>
    public static bool IsList(HoconValue value) => value.Values.Any(part => part.IsArray());

    private static HoconSection ToSection(HoconObject from, HoconOrigin origin, int depth) =>
        HoconSection.Empty(origin) with
        {
            Members = from.Items.ToImmutableSortedDictionary(
                item => item.Key, item => ToNode(item.Value, origin, depth), StringComparer.Ordinal),
        };

    private static HoconNode ToNode(HoconValue from, HoconOrigin origin, int depth)
    {
        if (depth > MaxDepth)
        {
            throw new HoconSyntaxException(origin, "a substitution contains itself");
        }

        if (from.IsObject())
        {
            return ToSection(from.GetObject(), origin, depth + 1);
        }

        return IsList(from) ? new HoconList([.. from.GetArray().Select(item => ToNode(item, origin, depth + 1))], origin)
            : from.GetString() is { } text ? new HoconScalar(text, origin)
            : new HoconNull(origin);
    }

    private static HoconValue ToValue(HoconNode node)
    {
        var value = new HoconValue();
        switch (node)
        {
            case HoconSection section:
                var members = new HoconObject();
                foreach (var (name, member) in section.Members)
                {
                    members.GetOrCreateKey(name).AppendValue(ToValue(member).Values[0]);
                }

                value.AppendValue(members);
                break;
            case HoconList list:
                var items = new HoconArray();
                items.AddRange(list.Items.Select(ToValue));
                value.AppendValue(items);
                break;
            case HoconScalar scalar:
                value.AppendValue(new HoconLiteral { Value = scalar.Text });
                break;
            default:
                // Akka recognizes null by its text.
                value.AppendValue(new HoconLiteral { Value = "null" });
                break;
        }

        return value;
    }
}
